package output

import (
	"bytes"
	"io"
	"os"
)

// maxHeldBytes is how much of a result waits in memory. The rest waits in a temporary file.
const maxHeldBytes = 16 << 20

// fileBufferBytes replaces maxHeldBytes once a result has its file.
const fileBufferBytes = 1 << 20

// Held keeps a result back until the command knows that it is right.
type Held struct {
	out    io.Writer
	holds  bool
	buffer bytes.Buffer
	file   *os.File // has the start of a long result
	filed  int64    // bytes in the file
}

// Hold returns a writer for out. If holds is false, it passes everything on at once. Call Discard at the end.
func Hold(out io.Writer, holds bool) *Held { return &Held{out: out, holds: holds} }

// Write implements io.Writer.
func (h *Held) Write(b []byte) (n int, err error) {
	if !h.holds {
		return h.out.Write(b)
	}
	if size := h.buffer.Len() + len(b); size > maxHeldBytes || h.file != nil && size > fileBufferBytes {
		if err := h.spill(); err != nil {
			return 0, err
		}
	}
	return h.buffer.Write(b)
}

func (h *Held) spill() (err error) {
	if h.file == nil {
		h.file, err = os.CreateTemp("", "edri-result-")
		if err != nil {
			return err
		}
		_ = os.Remove(h.file.Name()) // so that a kill leaves nothing behind; on Windows, Discard removes it
	}
	n, err := h.buffer.WriteTo(h.file)
	if h.filed == 0 && err == nil {
		h.buffer = bytes.Buffer{} // frees the large buffer
	}
	h.filed += n
	return err
}

// Piece locates the bytes of one call of Keep.
type Piece struct{ start, size int64 }

// Keep is Write for a result that is passed on in another order, piece by piece.
func (h *Held) Keep(b []byte) (Piece, error) {
	p := Piece{h.filed + int64(h.buffer.Len()), int64(len(b))}
	_, err := h.Write(b)
	return p, err
}

// Piece returns the bytes of a piece. They are valid until the next write.
func (h *Held) Piece(p Piece) ([]byte, error) {
	if p.start >= h.filed {
		return h.buffer.Bytes()[p.start-h.filed:][:p.size], nil
	}
	b := make([]byte, p.size)
	_, err := h.file.ReadAt(b, p.start)
	return b, err
}

// Release passes on all that was written so far.
func (h *Held) Release() error {
	defer h.Discard()
	if h.file != nil {
		if _, err := h.file.Seek(0, io.SeekStart); err != nil {
			return err
		}
		if _, err := io.Copy(h.out, h.file); err != nil {
			return WrapWrite(err)
		}
	}
	_, err := h.buffer.WriteTo(h.out)
	return WrapWrite(err)
}

// Discard drops all that was written since the last Release.
func (h *Held) Discard() {
	h.buffer.Reset()
	if h.file != nil {
		_ = h.file.Close() // nobody reads it
		_ = os.Remove(h.file.Name())
		h.file, h.filed = nil, 0
	}
}
