package cloudevents

import (
	"bytes"
	"crypto/tls"
	"net"
	"net/http"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/edri-io/edri/server/api/internal/auth"
)

// ownAnswer is an answer in HTTP/1 whose connection was taken over from the server. It ends with its
// connection.
type ownAnswer struct {
	conn       net.Conn
	socket     syscall.RawConn
	descriptor int32 // of the socket, while it is open
	chunked    bool  // else HTTP/1.0. Without chunks some clients wait until a buffer is full.
}

// socketOf returns the socket under the layers of a connection, nil if there is none.
func socketOf(conn net.Conn) syscall.RawConn {
	for {
		switch c := conn.(type) {
		case syscall.Conn:
			socket, _ := c.SyscallConn() // nil if the connection is closed
			return socket
		case interface{ NetConn() net.Conn }:
			conn = c.NetConn()
		default:
			return nil
		}
	}
}

// takeOver answers a request with status 200 and the header of w. False: the server keeps the connection,
// and nothing was written.
func takeOver(w http.ResponseWriter, r *http.Request) (a ownAnswer, ok bool) {
	if r.ProtoMajor != 1 || r.ContentLength != 0 {
		return a, false
	}
	if a.socket = socketOf(auth.ConnOf(r.Context())); a.socket == nil {
		return a, false
	}
	var err error
	if a.conn, _, err = http.NewResponseController(w).Hijack(); err != nil {
		return a, false
	}
	_ = a.socket.Control(func(fd uintptr) { a.descriptor = int32(fd) }) // if it is closed, the first write fails
	header, status := w.Header(), "HTTP/1.0 200 OK\r\n"
	header.Set("Connection", "close")
	header.Set("Date", time.Now().UTC().Format(http.TimeFormat))
	if a.chunked = r.ProtoAtLeast(1, 1); a.chunked {
		header.Set("Transfer-Encoding", "chunked")
		status = "HTTP/1.1 200 OK\r\n"
	}
	head := bytes.NewBufferString(status)
	_ = header.Write(head) // a buffer takes all
	head.WriteString("\r\n")
	_, _ = head.WriteTo(a.conn) // else the next write fails too
	return a, true
}

// write sends a piece of the body. An empty piece ends it.
func (a *ownAnswer) write(text []byte) error {
	if a.chunked {
		buffer := textBuffers.Get().(*[]byte)
		defer textBuffers.Put(buffer)
		chunk := append(strconv.AppendInt((*buffer)[:0], int64(len(text)), 16), "\r\n"...)
		text = append(append(chunk, text...), "\r\n"...)
		*buffer = text
	}
	_, err := a.conn.Write(text)
	return err
}

// close ends the answer without waiting for the client. whole: no write has failed.
func (a *ownAnswer) close(whole bool) {
	conn := a.conn
	gone, room := probe(a.socket)
	if polite := whole && room && !gone; polite && a.chunked {
		_ = conn.SetWriteDeadline(time.Now().Add(shortWrite))
		_ = a.write(nil) // the connection ends in any case
	} else if secured, ok := conn.(*tls.Conn); ok && !polite {
		conn = secured.NetConn() // TLS would wait to send its alert
	}
	_ = conn.Close() // the client is gone, or comes back
}

// pollBatch sockets are looked at in one call of the system.
const pollBatch = 256

// probe looks at a socket without waiting. gone: the client has closed its side. room: a short write
// does not block. Clients of an event stream send nothing, so probe discards their bytes.
func probe(socket syscall.RawConn) (gone, room bool) {
	closed := socket.Control(func(fd uintptr) {
		state := [1]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN | unix.POLLOUT}}
		if _, err := unix.Poll(state[:], 0); err != nil {
			return // interrupted: the next probe tells
		}
		room = state[0].Revents&unix.POLLOUT != 0
		gone = state[0].Revents&^unix.POLLOUT != 0 && readsEnd(int(fd))
	})
	return gone || closed != nil, room
}

// stirring reports for each descriptor whether its client has sent something or has left. One call for
// many sockets costs a fraction of a probe of each. A descriptor may belong to another file by now, so the
// answer only says which sockets are worth a probe.
func stirring(descriptors *[pollBatch]int32, n int) (stirs [pollBatch]bool) {
	var states [pollBatch]unix.PollFd
	for i, fd := range descriptors[:n] {
		states[i] = unix.PollFd{Fd: fd, Events: unix.POLLIN}
	}
	_, err := unix.Poll(states[:n], 0)
	for i := range n {
		stirs[i] = err != nil || states[i].Revents != 0
	}
	return stirs
}

// readsEnd reports whether the client has closed its side. With TLS an alert comes before the end.
func readsEnd(fd int) bool {
	var space [512]byte
	n, err := unix.Read(fd, space[:])
	if n > 0 {
		n, err = unix.Read(fd, space[:])
	}
	return n <= 0 && err != unix.EAGAIN && err != unix.EINTR
}
