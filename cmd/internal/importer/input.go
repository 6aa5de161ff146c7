package importer

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/event"
)

// input is the data to import.
type input struct {
	path   string
	reader io.Reader
	file   *os.File // nil: not a plain file
	size   int64    // 0: not known
	before os.FileInfo
}

func openInput(path string, stdin io.Reader) (*input, error) {
	if path == "-" {
		return &input{path: path, reader: stdin}, nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("open input: %w", err)
	}
	info, err := file.Stat()
	switch {
	case err != nil:
		err = fmt.Errorf("open input: %w", err)
	case info.IsDir():
		err = cli.Usagef("%s is a folder", path)
	}
	if err != nil {
		_ = file.Close() // nothing was read
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return &input{path: path, reader: file}, nil
	}
	return &input{path: path, reader: file, file: file, size: info.Size(), before: info}, nil
}

func (in *input) close() {
	if in.file != nil {
		_ = in.file.Close() // only read
	}
}

// rewind goes back to the beginning of a file.
func (in *input) rewind() error {
	if _, err := in.file.Seek(0, io.SeekStart); err != nil {
		return fmt.Errorf("read input: %w", err)
	}
	return nil
}

// largeInput is a file that takes seconds to read.
const largeInput = 1 << 30

// producerName is the name under which the cluster remembers the input.
func (in *input) producerName(ctx context.Context, cfg Config) (string, error) {
	switch {
	case cfg.Producer != "":
		if err := event.CheckName("producer", cfg.Producer); err != nil {
			return "", cli.Usagef("--producer: %w", err)
		}
		return cfg.Producer, nil
	case in.file == nil:
		return "", cli.Usagef("--producer is required if the input is not a regular file: choose a name for this import")
	}
	if in.size >= largeInput && !cfg.Quiet {
		cfg.Note("reading the file to derive the producer name")
	}
	return in.digestName(ctx)
}

// rejectedPath is where the bad lines go, empty for nowhere.
func (in *input) rejectedPath(asked string) string {
	if asked == "" && in.file != nil {
		return in.path + ".rejected"
	}
	return asked
}

// digestName reads the file once and returns a producer's name for its content.
func (in *input) digestName(ctx context.Context) (string, error) {
	digest := sha256.New()
	if _, err := io.Copy(digest, readerFunc(func(b []byte) (int, error) {
		if err := ctx.Err(); err != nil {
			return 0, err
		}
		return in.file.Read(b)
	})); err != nil {
		return "", fmt.Errorf("read input: %w", err)
	}
	return "import-sha256-" + hex.EncodeToString(digest.Sum(nil)), in.rewind()
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(b []byte) (int, error) { return f(b) }

var errInputChanged = errors.New("the file was changed during the import, so the saved progress may not match its lines")

func (in *input) checkUnchanged() error {
	if in.file == nil {
		return nil
	}
	after, err := in.file.Stat()
	if err != nil {
		return fmt.Errorf("check input: %w", err)
	}
	if after.Size() != in.before.Size() || !after.ModTime().Equal(in.before.ModTime()) {
		return errInputChanged
	}
	return nil
}
