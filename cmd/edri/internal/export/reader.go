package export

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/edri-io/edri/cmd/edri/internal/eventrow"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
)

// Magic is the beginning and the end of a Parquet file.
const Magic = "PAR1"

var errForeign = errors.New("this Parquet file does not have the columns of 'edri events export'")

// Files returns the Parquet files of a destination, or of a part of it, with the oldest events first.
func Files(ctx context.Context, store objects.Store) ([]objects.Object, error) {
	list, err := store.List(ctx, ".")
	list = slices.DeleteFunc(list, func(o objects.Object) bool {
		return !strings.HasSuffix(o.Name, ".parquet") || strings.HasPrefix(path.Base(o.Name), ".")
	})
	withoutEpoch := func(o objects.Object) string {
		day, name := path.Split(o.Name)
		return day + name[strings.IndexByte(name, '-')+1:]
	}
	slices.SortStableFunc(list, func(a, b objects.Object) int { return cmp.Compare(withoutEpoch(a), withoutEpoch(b)) })
	return list, err
}

// openFile returns errForeign for a file that no export has written.
func openFile(content io.ReaderAt, size int64) (*parquet.File, error) {
	file, err := parquet.OpenFile(content, size, parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err != nil {
		return nil, fmt.Errorf("open Parquet file: %w", err)
	}
	same := func(a, b parquet.Field) bool {
		return a.Name() == b.Name() && a.Leaf() && !a.Repeated() && a.Type().String() == b.Type().String()
	}
	if !slices.EqualFunc(file.Schema().Fields(), parquet.SchemaOf(columns{}).Fields(), same) {
		return nil, errForeign
	}
	return file, nil
}

// Reader reads the events of an exported file. It keeps one page of each column in memory.
type Reader struct {
	rows parquet.RowReader
	row  [1]parquet.Row
	left int64
}

// NewReader reads a file's footer.
func NewReader(content io.ReaderAt, size int64) (*Reader, error) {
	file, err := openFile(content, size)
	if errors.Is(err, errForeign) {
		return nil, fmt.Errorf("%w: convert it to CSV", err)
	}
	if err != nil {
		return nil, err
	}
	return &Reader{rows: parquet.NewReader(file), left: file.NumRows()}, nil
}

// Next returns the next event, or io.EOF. The files do not tell the content type application/json
// from an absent content type, so all JSON data comes back with a content type.
func (r *Reader) Next() (event.Recorded, error) {
	if r.left == 0 {
		return event.Recorded{}, io.EOF
	}
	if n, err := r.rows.ReadRows(r.row[:]); n == 0 || err != nil && !errors.Is(err, io.EOF) {
		return event.Recorded{}, fmt.Errorf("the Parquet file is damaged: %v", err) // not wrapped: an early EOF is no end
	}
	r.left--
	return eventOf(r.row[0])
}

// eventOf is the reverse of newRow.
func eventOf(values parquet.Row) (e event.Recorded, _ error) {
	next := func() parquet.Value {
		v := values[0]
		values = values[1:]
		return v
	}
	e.Position = event.Position(next().Int64())
	e.Stream = string(next().ByteArray())
	e.Revision = event.Revision(next().Int64())
	e.Type = string(next().ByteArray())
	e.ID = string(next().ByteArray())
	e.Source = string(next().ByteArray())
	e.Subject = string(next().ByteArray())
	next() // the correlation is also an extension
	e.Actor = string(next().ByteArray())
	e.Cause = event.Position(next().Int64())
	if at := next(); !at.IsNull() {
		e.Time = time.UnixMicro(at.Int64()).UTC()
	}
	e.Stamp = time.UnixMicro(next().Int64()).UTC()
	extensions, data, other := next(), next(), next()
	switch {
	case !data.IsNull():
		e.Data = bytes.Clone(data.ByteArray())
		e.DataContentType = "application/json"
	case !other.IsNull():
		e.Data = append([]byte{}, other.ByteArray()...)
	}
	if extensions.IsNull() {
		return e, nil
	}
	if err := eventrow.SetExtensions(&e.Event, extensions.ByteArray()); err != nil {
		return e, fmt.Errorf("the extensions at position %d: %w", e.Position, err)
	}
	return e, nil
}
