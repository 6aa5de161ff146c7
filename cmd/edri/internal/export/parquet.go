package export

import (
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/edri-io/edri/cmd/edri/internal/eventrow"
	"github.com/edri-io/edri/event"
)

// Both sizes count bytes before compression.
const (
	batchBytes    = 64 << 10
	rowGroupBytes = 32 << 20
)

// columns gives Parquet's types to eventrow.Names. Spark refuses nanoseconds, and they would end in 2262.
type columns struct {
	Position    int64  `parquet:"position,delta"`
	Stream      string `parquet:"stream,plain"`
	Revision    int64  `parquet:"revision"`
	Type        string `parquet:"type,dict"`
	ID          string `parquet:"id,plain"`
	Source      string `parquet:"source,dict"`
	Subject     string `parquet:"subject,optional,plain"`
	Correlation string `parquet:"correlation,optional,plain"`
	Actor       string `parquet:"actor,optional,plain"`
	Cause       int64  `parquet:"cause,optional"`
	Time        int64  `parquet:"time,optional,timestamp(microsecond)"`
	Stamp       int64  `parquet:"stamp,timestamp(microsecond)"`
	Extensions  string `parquet:"extensions,optional,plain"`
	Data        string `parquet:"data,optional,plain"`
	Bytes       []byte `parquet:"bytes,optional,plain"`
}

// spool is a Parquet file in the making. It has no name on the local disk, so a kill leaves nothing there.
type spool struct {
	File
	day    time.Time
	local  *os.File
	writer *parquet.GenericWriter[columns]
	// hasWaited is true if a follower has paused while the spool had events.
	hasWaited bool

	batch            []parquet.Row
	batched, grouped int   // bytes
	size             int64 // of the file, with an estimate of the open row group
}

func unnamedFile() (*os.File, error) {
	local, err := os.CreateTemp("", "edri-export-")
	if err != nil {
		return nil, fmt.Errorf("create a temporary file (TMPDIR says where): %w", err)
	}
	if err := os.Remove(local.Name()); err != nil {
		return nil, errors.Join(err, local.Close())
	}
	return local, nil
}

func newSpool() (*spool, error) {
	local, err := unnamedFile()
	if err != nil {
		return nil, err
	}
	writer := parquet.NewGenericWriter[columns](local, parquet.Compression(&parquet.Zstd),
		// Statistics would repeat whole values, without compression.
		parquet.DataPageStatistics(false), parquet.SkipPageBounds("extensions"), parquet.SkipPageBounds("data"), parquet.SkipPageBounds("bytes"))
	return &spool{local: local, writer: writer}, nil
}

func (s *spool) add(e *event.Recorded) error {
	if s.Events == 0 {
		s.First = e.Position
		s.day = dayOf(e.Stamp)
	}
	s.Last = e.Position
	s.Events++
	r := newRow(e)
	s.batch = append(s.batch, r.values)
	s.batched += r.bytes
	if s.batched < batchBytes {
		return nil
	}
	return s.writeBatch()
}

func (s *spool) writeBatch() error {
	_, err := s.writer.WriteRows(s.batch)
	clear(s.batch)
	s.batch = s.batch[:0]
	s.grouped += s.batched
	s.batched = 0
	if err == nil && s.grouped >= rowGroupBytes {
		s.grouped = 0
		err = s.writer.Flush()
	}
	s.size = s.writer.Size()
	return err
}

// finish writes the file's footer, and returns its size.
func (s *spool) finish() (int64, error) {
	if err := errors.Join(s.writeBatch(), s.writer.Close()); err != nil {
		return 0, err
	}
	info, err := s.local.Stat()
	if err != nil {
		return 0, err
	}
	end, err := endWithoutPageIndex(s.local, info.Size())
	if err != nil || end.footer == nil {
		return info.Size(), err
	}
	return end.writeTo(s.local)
}

func dayOf(t time.Time) time.Time { return t.UTC().Truncate(24 * time.Hour) }

// row is built by hand, since the library would write empty data and the time 1970-01-01 as null.
type row struct {
	values parquet.Row
	bytes  int
}

func newRow(e *event.Recorded) row {
	r := row{values: make(parquet.Row, 0, len(eventrow.Names))}
	correlation := eventrow.Correlation(e)
	extensions := eventrow.Extensions(e)
	data, other := eventrow.Data(e)
	r.required(parquet.Int64Value(int64(e.Position)))
	r.required(text(e.Stream))
	r.required(parquet.Int64Value(int64(e.Revision)))
	r.required(text(e.Type))
	r.required(text(e.ID))
	r.required(text(e.Source))
	r.optional(text(e.Subject), e.Subject != "")
	r.optional(text(correlation), correlation != "")
	r.optional(text(e.Actor), e.Actor != "")
	r.optional(parquet.Int64Value(int64(e.Cause)), e.Cause != 0)
	r.optional(parquet.Int64Value(e.Time.UnixMicro()), !e.Time.IsZero())
	r.required(parquet.Int64Value(e.Stamp.UnixMicro()))
	r.optional(parquet.ByteArrayValue(extensions), extensions != nil)
	r.optional(parquet.ByteArrayValue(data), data != nil)
	r.optional(parquet.ByteArrayValue(other), other != nil)
	return r
}

func text(s string) parquet.Value { return parquet.ByteArrayValue([]byte(s)) }

func (r *row) required(v parquet.Value) { r.append(v, 0) }

func (r *row) optional(v parquet.Value, present bool) {
	if present {
		r.append(v, 1)
	} else {
		r.append(parquet.NullValue(), 0)
	}
}

func (r *row) append(v parquet.Value, definitionLevel int) {
	r.values = append(r.values, v.Level(0, definitionLevel, len(r.values)))
	r.bytes += 8
	if v.Kind() == parquet.ByteArray {
		r.bytes += len(v.ByteArray())
	}
}
