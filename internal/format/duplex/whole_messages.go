package duplex

import (
	"encoding/binary"
	"io"
	"net/http"
	"strings"
)

// prefixBytes is the size of the flags and the length that stand before each message of a stream.
const prefixBytes = 5

// WholeMessages returns a request that sends each message of a stream together with its prefix. Connect writes the two
// separately, and HTTP/2 would make a packet of each, and wake the node twice. Other requests are returned as they are.
func WholeMessages(r *http.Request) *http.Request {
	if r.Body == nil || r.Body == http.NoBody || r.GetBody != nil || !strings.HasPrefix(r.Header.Get("Content-Type"), "application/connect+") {
		return r
	}
	whole := *r
	whole.Body = &wholeMessages{ReadCloser: r.Body}
	return &whole
}

type wholeMessages struct {
	io.ReadCloser
	prefix [prefixBytes]byte
	unread []byte // the rest of the prefix
	left   int64  // the unread bytes of the message
}

// Read implements io.Reader. It never waits for a message after the current one.
func (w *wholeMessages) Read(b []byte) (int, error) {
	if len(w.unread) == 0 && w.left == 0 {
		if _, err := io.ReadFull(w.ReadCloser, w.prefix[:]); err != nil {
			return 0, err
		}
		w.unread, w.left = w.prefix[:], int64(binary.BigEndian.Uint32(w.prefix[1:]))
	}
	n := copy(b, w.unread)
	w.unread, b = w.unread[n:], b[n:]
	if len(b) == 0 || w.left == 0 {
		return n, nil
	}
	more, err := w.ReadCloser.Read(b[:min(int64(len(b)), w.left)])
	w.left -= int64(more)
	return n + more, err
}
