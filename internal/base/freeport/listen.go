package freeport

import (
	"errors"
	"net"
	"syscall"
	"time"
)

const (
	listenPatience = time.Second
	listenRetry    = 5 * time.Millisecond
)

// Listen is net.Listen for TCP that waits a little for the port to become free. A port that was closed
// may still be taken: a child process holds its parent's sockets until it is another program.
func Listen(address string) (net.Listener, error) {
	for end := time.Now().Add(listenPatience); ; time.Sleep(listenRetry) {
		l, err := net.Listen("tcp", address)
		if !errors.Is(err, syscall.EADDRINUSE) || time.Now().After(end) {
			return l, err
		}
	}
}
