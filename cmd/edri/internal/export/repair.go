package export

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/parquet-go/parquet-go/encoding/thrift"

	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/warnings"
)

const (
	ownWriter = "github.com/parquet-go/parquet-go" // begins a footer's CreatedBy
	copyBytes = 8 << 20
)

// Repair removes the page index from the exported files of a destination, and needs no cluster. It
// replaces each file at once, under its name, so a kill leaves the old file or the new file.
// It calls report for each file that it has repaired or cannot repair, and returns the number of all files.
func Repair(ctx context.Context, store objects.Store, report func(name string, err error)) (int, error) {
	files, err := Files(ctx, store)
	if err != nil {
		return 0, err
	}
	if len(files) == 0 {
		return 0, errors.New("the destination has no Parquet files")
	}
	failed := 0
	for _, o := range slices.Backward(files) { // so warnOfPageIndex goes on after an interrupted repair
		repaired, err := repairFile(ctx, store, o)
		if err != nil && (ctx.Err() != nil || errors.Is(err, objects.ErrUnavailable)) {
			return len(files), fmt.Errorf("repair %s: %w; run the same command again", o.Name, err)
		}
		if err != nil {
			failed++
		}
		if err != nil || repaired {
			report(o.Name, err)
		}
	}
	if failed > 0 {
		return len(files), fmt.Errorf("%s could not be repaired", plural.Count(failed, "file"))
	}
	return len(files), nil
}

func repairFile(ctx context.Context, store objects.Store, o objects.Object) (repaired bool, _ error) {
	content := contentOf(ctx, store, o)
	end, err := endWithoutPageIndex(content, o.Size)
	if err != nil || end.footer == nil {
		return false, err
	}
	local, err := unnamedFile()
	if err != nil {
		return false, err
	}
	defer local.Close()
	_, err = io.CopyBuffer(io.NewOffsetWriter(local, 0), io.NewSectionReader(content, 0, end.offset), make([]byte, min(copyBytes, end.offset)))
	if err != nil {
		return false, err
	}
	size, err := end.writeTo(local)
	if err != nil {
		return false, err
	}
	// Stores have no conditional write. This check at least notices a change during the download.
	now, err := endWithoutPageIndex(content, o.Size)
	if err != nil {
		return false, fmt.Errorf("check that the file has not changed during the repair: %w", err)
	}
	if !bytes.Equal(now.footer, end.footer) {
		return false, errors.New("the file has changed during the repair; run the same command again")
	}
	return true, store.Put(ctx, o.Name, local, size)
}

// warnOfPageIndex looks at the first file of a destination. A file that it cannot read does not stop an export.
func (r *run) warnOfPageIndex(ctx context.Context, list []objects.Object) {
	at := slices.IndexFunc(list, func(o objects.Object) bool { return isDataFile(o) && !o.Frozen })
	if at < 0 {
		return
	}
	if end, err := endWithoutPageIndex(contentOf(ctx, r.store, list[at]), list[at].Size); err == nil && end.footer != nil {
		r.reporter.Warn(warnings.ExportPageIndex, "files of an earlier edri have a wrong page index, so filters in Spark miss rows; run 'edri events export DEST --repair'")
	}
}

// fileEnd is a new footer, and its place right behind a file's rows.
//
//	| PAR1 | row groups | page index | footer | length | PAR1 |
//	                    ^ offset
type fileEnd struct {
	offset int64
	footer []byte // with its length and Magic
}

// endWithoutPageIndex returns no footer if the file has no page index, or if another program has written it.
func endWithoutPageIndex(content io.ReaderAt, size int64) (fileEnd, error) {
	file, err := openFile(content, size)
	if errors.Is(err, errForeign) {
		return fileEnd{}, nil
	}
	if err != nil {
		return fileEnd{}, err
	}
	meta := file.Metadata()
	if !strings.HasPrefix(meta.CreatedBy, ownWriter) || len(meta.RowGroups) == 0 {
		return fileEnd{}, nil
	}
	last := meta.RowGroups[len(meta.RowGroups)-1]
	offset := meta.RowGroups[0].Columns[0].ColumnIndexOffset
	if offset == 0 {
		return fileEnd{}, nil
	}
	if offset != last.FileOffset+last.TotalCompressedSize {
		return fileEnd{}, errors.New("the page index does not follow the rows, so the file is damaged or not from edri")
	}
	for _, group := range meta.RowGroups {
		for i := range group.Columns {
			c := &group.Columns[i]
			c.ColumnIndexOffset, c.ColumnIndexLength = 0, 0
			c.OffsetIndexOffset, c.OffsetIndexLength = 0, 0
		}
	}
	footer, err := thrift.Marshal(new(thrift.CompactProtocol), meta)
	footer = binary.LittleEndian.AppendUint32(footer, uint32(len(footer)))
	return fileEnd{offset, append(footer, Magic...)}, err
}

// writeTo returns the file's new size.
func (e fileEnd) writeTo(file *os.File) (int64, error) {
	size := e.offset + int64(len(e.footer))
	_, err := file.WriteAt(e.footer, e.offset)
	return size, errors.Join(err, file.Truncate(size))
}

type readAtFunc func(b []byte, offset int64) (int, error)

func (f readAtFunc) ReadAt(b []byte, offset int64) (int, error) { return f(b, offset) }

func contentOf(ctx context.Context, store objects.Store, o objects.Object) io.ReaderAt {
	return readAtFunc(func(b []byte, offset int64) (int, error) {
		data, err := store.Get(ctx, o.Name, offset, int64(len(b)))
		if err == io.EOF {
			err = io.ErrUnexpectedEOF // a copy must not take it for the end
		}
		return copy(b, data), err
	})
}
