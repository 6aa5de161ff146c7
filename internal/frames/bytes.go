package frames

import (
	"io"
)

// Reader returns the data of the messages as a stream of bytes. It is the same reader in every call.
func (e *End) Reader() io.Reader {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.in.reader == nil {
		e.in.reader = &reader{end: e}
	}
	return e.in.reader
}

type reader struct {
	end *End
	// data is the current message, and rest its part that was not read.
	data, rest []byte
}

func (r *reader) fill() error {
	for len(r.rest) == 0 {
		release(r.data)
		f, err := nextFor[[]byte](r.end)
		r.data, r.rest = f.Data, f.Data
		if err != nil {
			return err
		}
	}
	return nil
}

// Read implements io.Reader.
func (r *reader) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	err := r.fill()
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, err
}

// WriteTo implements io.WriterTo, which saves io.Copy a copy.
func (r *reader) WriteTo(w io.Writer) (total int64, _ error) {
	for {
		if err := r.fill(); err == io.EOF {
			return total, nil
		} else if err != nil {
			return total, err
		}
		n, err := w.Write(r.rest)
		total, r.rest = total+int64(n), r.rest[n:]
		if err != nil {
			return total, err
		}
	}
}

// Writer returns a writer that sends bytes as messages. Its Close is CloseSend.
func (e *End) Writer() io.WriteCloser { return writer{e} }

type writer struct{ end *End }

// Write implements io.Writer.
func (w writer) Write(p []byte) (n int, _ error) {
	for n < len(p) {
		chunk := p[n:min(n+chunkBytes, len(p))]
		if err := w.end.sendBytes(chunk); err != nil {
			return n, err
		}
		n += len(chunk)
	}
	return n, nil
}

// ReadFrom implements io.ReaderFrom, so that io.Copy makes full messages.
func (w writer) ReadFrom(r io.Reader) (int64, error) {
	return io.CopyBuffer(struct{ io.Writer }{w}, struct{ io.Reader }{r}, make([]byte, chunkBytes))
}

// Close implements io.Closer.
func (w writer) Close() error { return w.end.CloseSend() }
