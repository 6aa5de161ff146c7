package server

import (
	"context"
	"io"
	"sync"

	"github.com/edri-io/edri/internal/host"
)

// hosting has the connections of workers in other languages. The HTTP server does not wait for them.
type hosting struct {
	*host.Host

	mu     sync.Mutex
	closed bool
	conns  sync.WaitGroup
}

// serveWorker is the host of one worker. It calls the cluster with the rights of the worker's principal.
func (s *Server) serveWorker(ctx context.Context, socket io.ReadWriteCloser, principal string) {
	if !s.hosting.enter() {
		_ = socket.Close() // the worker tries another node
		return
	}
	defer s.hosting.conns.Done()
	c, err := s.clientAs(principal)
	if err != nil {
		s.logger.Error("a worker cannot be hosted", "error", err)
		_ = socket.Close()
		return
	}
	defer c.Close()
	_ = s.hosting.Serve(ctx, socket, c) // it logs why the connection has ended
}

func (h *hosting) enter() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.closed {
		h.conns.Add(1)
	}
	return !h.closed
}

// wait takes no more connections, and waits for the others.
func (h *hosting) wait() {
	h.mu.Lock()
	h.closed = true
	h.mu.Unlock()
	h.conns.Wait()
}
