package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/edri-io/edri/internal/base/oslimit"
	"github.com/edri-io/edri/internal/pki"
	"github.com/edri-io/edri/server/api"
)

// handoffListener is a listener for connections that somebody else has accepted.
type handoffListener struct {
	address net.Addr
	conns   chan net.Conn
	ctx     context.Context // ends when it is closed
	end     context.CancelFunc
}

func newHandoffListener(address net.Addr) *handoffListener {
	h := &handoffListener{address: address, conns: make(chan net.Conn)}
	h.ctx, h.end = context.WithCancel(context.Background()) // ended by Close
	return h
}

// give hands over a connection, which is closed if nobody listens any more.
func (h *handoffListener) give(conn net.Conn) {
	select {
	case h.conns <- conn:
	case <-h.ctx.Done():
		_ = conn.Close()
	}
}

// Accept implements net.Listener.
func (h *handoffListener) Accept() (net.Conn, error) {
	select {
	case conn := <-h.conns:
		return conn, nil
	case <-h.ctx.Done():
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (h *handoffListener) Close() error { h.end(); return nil }

// Addr implements net.Listener.
func (h *handoffListener) Addr() net.Addr { return h.address }

// memberListener is the listener for calls that other members pass on over the raft port.
type memberListener struct{ *handoffListener }

func (m memberListener) take(conn net.Conn) { m.give(api.MemberConn{Conn: conn}) }

const acceptAgain = 10 * time.Millisecond

// mixedListener is a port that takes connections with TLS and without it.
type mixedListener struct {
	*handoffListener
	port    net.Listener
	config  *tls.Config
	begin   time.Duration // for the first byte
	running sync.WaitGroup
}

func listenMixed(port net.Listener, config *tls.Config, begin time.Duration) net.Listener {
	b := &mixedListener{handoffListener: newHandoffListener(port.Addr()), port: port, config: config, begin: begin}
	b.running.Go(b.accept)
	return b
}

// Close implements net.Listener. Connections that have said nothing are closed.
func (b *mixedListener) Close() error {
	b.end()
	err := b.port.Close()
	b.running.Wait()
	return err
}

func (b *mixedListener) accept() {
	for {
		conn, err := b.port.Accept()
		switch {
		case err == nil:
			b.running.Go(func() { b.sort(conn) })
		case b.ctx.Err() != nil || errors.Is(err, net.ErrClosed):
			return
		default: // out of descriptors, perhaps
			time.Sleep(acceptAgain)
		}
	}
}

// sort looks at the first byte of a connection.
func (b *mixedListener) sort(conn net.Conn) {
	silent := context.AfterFunc(b.ctx, func() { _ = conn.Close() })
	var begun net.Conn
	var secured bool
	err := conn.SetReadDeadline(time.Now().Add(b.begin))
	if err == nil {
		begun, secured, err = pki.BeginsTLS(conn)
	}
	if err == nil {
		err = conn.SetReadDeadline(time.Time{})
	}
	if !silent() || err != nil {
		_ = conn.Close()
		return
	}
	if secured {
		begun = tls.Server(begun, b.config)
	}
	b.give(begun)
}

// socketFile is the name of the socket in the data directory.
const socketFile = "admin.sock"

// listenLocally opens the socket in the data directory, which this node owns. Whoever may open
// the file may do everything.
func listenLocally(dir string) (net.Listener, error) {
	path := filepath.Join(dir, socketFile)
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) { // of a process that was killed
		return nil, fmt.Errorf("open the socket: %w", err)
	}
	socket, err := net.Listen("unix", path)
	if err != nil {
		return nil, fmt.Errorf("open the socket: %w", err)
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, errors.Join(fmt.Errorf("open the socket: %w", err), socket.Close())
	}
	return oslimit.Member.Listener(socket), nil
}
