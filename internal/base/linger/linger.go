package linger

import (
	"bytes"
	"io"
	"net/http"
	"strconv"
)

const (
	// MaxBytes is the most that is discarded of one body.
	MaxBytes = 64 << 20
	// smallBytes is the size below which net/http discards a body by itself.
	smallBytes = 256 << 10
)

// Serve calls next, and then discards the part of the body that next did not read. next must set a read
// deadline, which limits the time for this. Only a GET may take over its connection.
func Serve(w http.ResponseWriter, r *http.Request, next http.HandlerFunc) {
	if r.ProtoMajor != 1 || r.Method == http.MethodGet || r.ContentLength >= 0 && r.ContentLength < smallBytes {
		next(w, r)
		return
	}
	a := &answer{ResponseWriter: w, body: body{from: r.Body}}
	watched := *r
	watched.Body = &a.body
	next(a, &watched)
	if a.refusal != 0 {
		a.sendRefusal()
	} else if r.Header.Get("Expect") != "" {
		return // the client may wait for the answer, and send nothing
	}
	if !a.body.ended {
		_, _ = io.CopyN(io.Discard, r.Body, MaxBytes) // net/http closes the connection if more is left
	}
}

// body notes the end of a request's body.
type body struct {
	from  io.Reader
	ended bool
}

// Read implements io.Reader.
func (b *body) Read(p []byte) (int, error) {
	n, err := b.from.Read(p)
	b.ended = b.ended || err == io.EOF
	return n, err
}

// Close leaves the body open. net/http closes it after Serve.
func (b *body) Close() error { return nil }

// answer holds back an error that comes before the end of the body, to learn its length. Without a
// length, the client would see the error's end only after the body was discarded.
type answer struct {
	http.ResponseWriter
	body    body
	refusal int // the status that is held back; 0: none
	text    bytes.Buffer
}

// WriteHeader implements http.ResponseWriter.
func (a *answer) WriteHeader(status int) {
	switch {
	case a.refusal != 0:
	case status >= http.StatusBadRequest && !a.body.ended:
		a.refusal = status
	default:
		a.ResponseWriter.WriteHeader(status)
	}
}

// Write implements http.ResponseWriter.
func (a *answer) Write(p []byte) (int, error) {
	if a.refusal != 0 {
		return a.text.Write(p)
	}
	return a.ResponseWriter.Write(p)
}

// Flush implements http.Flusher.
func (a *answer) Flush() {
	if a.refusal == 0 {
		_ = http.NewResponseController(a.ResponseWriter).Flush() // the next write fails too
	}
}

// Unwrap is for http.ResponseController.
func (a *answer) Unwrap() http.ResponseWriter { return a.ResponseWriter }

func (a *answer) sendRefusal() {
	w := a.ResponseWriter
	w.Header().Set("Content-Length", strconv.Itoa(a.text.Len()))
	w.Header().Set("Connection", "close") // or net/http waits for some of the body before it answers
	w.WriteHeader(a.refusal)
	_, _ = a.text.WriteTo(w) // fails only if the client has left
	_ = http.NewResponseController(w).Flush()
}
