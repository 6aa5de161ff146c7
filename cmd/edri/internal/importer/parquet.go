package importer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/edri-io/edri/cmd/edri/internal/export"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
)

// openFolder returns the Parquet files of an export as one input.
func openFolder(ctx context.Context, path string) (*input, error) {
	path, err := filepath.Abs(path) // so that PATH.rejected lies beside the folder
	if err != nil {
		return nil, err
	}
	store, err := objects.Open(path, objects.S3Config{})
	if err != nil {
		return nil, err
	}
	files, err := export.Files(ctx, store)
	if err != nil {
		return nil, err
	}
	if len(files) == 0 {
		return nil, cli.Usagef("%s is a folder without Parquet files", path)
	}
	in := &input{path: path}
	for _, file := range files {
		in.parts = append(in.parts, filepath.Join(path, filepath.FromSlash(file.Name)))
	}
	return in, nil
}

// parquetUnits are the events of exported files.
type parquetUnits struct {
	events *export.Reader // nil between files
	file   *os.File       // a part of a folder; after an error, the garbage collector closes it
	parts  []string       // not begun yet
	at     place
	text   []byte
}

func (p *parquetUnits) buffered() bool { return true }
func (p *parquetUnits) place() place   { return p.at }

func (p *parquetUnits) next() ([]byte, error) {
	for p.events != nil || len(p.parts) > 0 {
		e, err := p.read()
		switch {
		case err == nil:
			p.at.number++
			p.text = e.AppendJSON(p.text[:0])
			return p.text, nil
		case errors.Is(err, io.EOF) && p.events != nil:
			_ = p.file.Close() // only read, or nil
			p.events = nil
		case p.file != nil:
			return nil, fmt.Errorf("%s: %v", p.file.Name(), err) // not wrapped: an empty file's EOF is no end
		default:
			return nil, err
		}
	}
	return nil, io.EOF
}

func (p *parquetUnits) read() (none event.Recorded, err error) {
	if p.events != nil {
		return p.events.Next()
	}
	if p.file, err = os.Open(p.parts[0]); err != nil {
		return none, err
	}
	p.parts = p.parts[1:]
	info, err := p.file.Stat()
	if err != nil {
		return none, err
	}
	if p.events, err = export.NewReader(p.file, info.Size()); err != nil {
		return none, err
	}
	return p.events.Next()
}
