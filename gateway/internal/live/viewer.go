package live

import (
	"bytes"
	"net"
	"net/http"
	"slices"
	"syscall"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/sse"
)

const (
	// patience is how long a client may take nothing of a message before it is disconnected.
	patience = 10 * time.Second
	// pieceBytes are written at a time, each with patience.
	pieceBytes = 64 << 10
	// comeBack lets a browser connect again at once.
	comeBack = "retry: 50\n\n"
)

// viewer is a client's connection. It must stay small, because a gateway has many idle ones. It belongs to
// its room, or to one goroutine while it is outside.
type viewer struct {
	room roomKeeper
	out  output
	// socket is written to without a goroutine; nil: a goroutine serves the viewer, which wake
	// calls.
	socket syscall.RawConn
	wake   chan struct{}
	// at is the place up to which the viewer has all. While it is in a feed, that may be more.
	at    ID
	until time.Time // zero: no end
	slot  int       // in room.viewers
	// In a page: the version of the blocks that the viewer has, 0 if unknown, and the number of
	// the first rendering that it may get.
	version, first uint32
}

// over reports whether the client must connect again.
func (v *viewer) over() bool { return !v.until.IsZero() && time.Now().After(v.until) }

// call wakes the goroutine of a viewer that has left its room.
func (v *viewer) call() {
	wakeup.Send(v.wake)
}

// reset brings a viewer whose place means nothing here to the hub's, and returns the message that
// says so.
func (v *viewer) reset(now ID) []byte {
	why := event.CodeEpochChanged
	if v.at.Epoch.IsZero() {
		why = event.CodeInvalid
	}
	v.at, v.version = now, 0
	return sse.AppendReset(nil, sse.ID(now), why)
}

// output writes whole messages and waits for the client, with patience.
type output interface {
	write(b []byte) error
	close()
}

// open begins the answer. It takes a connection of HTTP/1.1 over from the server, whose
// goroutine and buffers would cost more than all else.
func open(w http.ResponseWriter, r *http.Request) *viewer {
	sse.SetHeader(w.Header())
	control := http.NewResponseController(w)
	if r.ProtoMajor == 1 && r.TLS == nil {
		if conn, _, err := control.Hijack(); err == nil {
			return takeOver(conn, w.Header())
		}
	}
	w.WriteHeader(http.StatusOK)
	return &viewer{out: response{w, control}, wake: make(chan struct{}, 1)}
}

func takeOver(conn net.Conn, header http.Header) *viewer {
	v := &viewer{out: connection{conn}}
	if direct, ok := conn.(syscall.Conn); ok && canWriteNow {
		v.socket, _ = direct.SyscallConn() // nil where the connection is closed
	}
	if v.socket == nil {
		v.wake = make(chan struct{}, 1)
	}
	var head bytes.Buffer
	head.WriteString("HTTP/1.1 200 OK\r\nConnection: close\r\nDate: " + time.Now().UTC().Format(http.TimeFormat) + "\r\n")
	_ = header.Write(&head) // a buffer takes all
	head.WriteString("\r\n")
	_ = conn.SetDeadline(time.Time{}) // where it is closed, the next write tells
	_ = v.out.write(head.Bytes())
	return v
}

// connection is one of HTTP/1.1 that was taken over.
type connection struct{ net.Conn }

func (c connection) write(b []byte) error {
	for piece := range slices.Chunk(b, pieceBytes) {
		if err := c.SetWriteDeadline(time.Now().Add(patience)); err != nil {
			return err
		}
		if _, err := c.Write(piece); err != nil {
			return err
		}
	}
	return c.SetWriteDeadline(time.Time{})
}

func (c connection) close() { _ = c.Close() } // the client is gone, or comes back

// response is the answer of a handler.
type response struct {
	http.ResponseWriter
	control *http.ResponseController
}

func (r response) write(b []byte) error {
	for piece := range slices.Chunk(b, pieceBytes) {
		_ = r.control.SetWriteDeadline(time.Now().Add(patience)) // not every writer can
		if _, err := r.Write(piece); err != nil {
			return err
		}
		if err := r.control.Flush(); err != nil {
			return err
		}
	}
	_ = r.control.SetWriteDeadline(time.Time{})
	return nil
}

func (response) close() {} // when the handler returns
