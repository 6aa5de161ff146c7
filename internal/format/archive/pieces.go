package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
)

const (
	// PieceBytes is the size of each piece of a file but the last.
	PieceBytes = 16 << 20
	// RangeBytes is how much NewReader asks for at once, and keeps in memory.
	RangeBytes = 1 << 20

	markContent = "edrimrk\x01"
)

var errEmpty = errors.New("an archive's file cannot be empty")

// Put writes a file of any kind. After an error, the same content may be put again.
func Put(ctx context.Context, store objects.Store, f File, content io.ReaderAt) error {
	if f.Size <= 0 {
		return errEmpty
	}
	if !f.Kind.hasPieces() {
		return store.Put(ctx, f.String(), content, f.Size)
	}
	for number := range f.pieces() {
		piece := io.NewSectionReader(content, number*PieceBytes, f.pieceSize(number))
		if err := store.Put(ctx, f.piece(number), piece, piece.Size()); err != nil {
			return err
		}
	}
	return nil
}

// PutMark says in the old epoch that the next epoch has taken over.
func PutMark(ctx context.Context, store objects.Store, old, next event.Epoch, index, term uint64) error {
	name := NewName(Mark, old, index, term)
	name.Next = next
	return Put(ctx, store, File{name, int64(len(markContent))}, strings.NewReader(markContent))
}

// Spool holds one piece until it is uploaded. A temporary file is a Spool.
type Spool interface {
	io.ReaderAt
	io.WriterAt
}

// Writer writes a segment or a base whose size is not known before.
type Writer struct {
	ctx     context.Context
	store   objects.Store
	spool   Spool
	name    Name
	number  int64 // of the piece in the spool
	spooled int64 // bytes
	err     error
}

// NewWriter begins a file, which counts after Finish.
func NewWriter(ctx context.Context, store objects.Store, name Name, spool Spool) *Writer {
	return &Writer{ctx: ctx, store: store, name: name, spool: spool}
}

// Write implements io.Writer. After an error, every call fails.
func (w *Writer) Write(p []byte) (int, error) {
	written := 0
	for w.err == nil && written < len(p) {
		if w.spooled == PieceBytes {
			w.err = w.store.Put(w.ctx, w.name.innerPiece(w.number), w.spool, PieceBytes)
			w.number++
			w.spooled = 0
			continue
		}
		n := min(len(p)-written, int(PieceBytes-w.spooled))
		n, w.err = w.spool.WriteAt(p[written:written+n], w.spooled)
		w.spooled += int64(n)
		written += n
	}
	return written, w.err
}

// Finish uploads the last piece.
func (w *Writer) Finish() (File, error) {
	if w.err != nil {
		return File{}, w.err
	}
	if w.spooled == 0 {
		return File{}, errEmpty
	}
	f := File{w.name, w.number*PieceBytes + w.spooled}
	return f, w.store.Put(w.ctx, f.piece(w.number), w.spool, w.spooled)
}

// NewReader returns the content of a file, unchecked. It keeps the last range that it has
// fetched, so it is quick only for reads in order.
func NewReader(ctx context.Context, store objects.Store, f File) *io.SectionReader {
	return NewReaderSize(ctx, store, f, RangeBytes)
}

// NewReaderSize is NewReader with ranges of another size, which must divide PieceBytes.
func NewReaderSize(ctx context.Context, store objects.Store, f File, rangeBytes int64) *io.SectionReader {
	return io.NewSectionReader(&reader{ctx: ctx, store: store, file: f, rangeBytes: rangeBytes}, 0, f.Size)
}

type reader struct {
	ctx        context.Context
	store      objects.Store
	file       File
	rangeBytes int64

	start int64 // of data in the file
	data  []byte
}

// ReadAt implements io.ReaderAt for a range within the file.
func (r *reader) ReadAt(p []byte, offset int64) (int, error) {
	read := 0
	for read < len(p) {
		at := offset + int64(read)
		if at < r.start || at >= r.start+int64(len(r.data)) {
			if err := r.fetch(at - at%r.rangeBytes); err != nil {
				return read, err
			}
		}
		read += copy(p[read:], r.data[at-r.start:])
	}
	return read, nil
}

func (r *reader) fetch(start int64) error {
	object, offset := r.file.String(), start
	if r.file.Kind.hasPieces() {
		object, offset = r.file.piece(start/PieceBytes), start%PieceBytes
	}
	data, err := r.store.Get(r.ctx, object, offset, min(r.rangeBytes, r.file.Size-start))
	if errors.Is(err, io.ErrUnexpectedEOF) && !errors.Is(err, objects.ErrUnavailable) {
		return fmt.Errorf("%s is %w: it is cut off", object, ErrDamaged)
	}
	if err != nil {
		return err
	}
	r.start = start
	r.data = data
	return nil
}
