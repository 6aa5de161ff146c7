package freeport

import (
	"errors"
	"net"
	"syscall"
)

// stopListening closes a listener, also for a child process that has just inherited it.
func stopListening(l *net.TCPListener) error {
	var stopped error
	socket, err := l.SyscallConn()
	if err == nil {
		err = socket.Control(func(fd uintptr) { stopped = syscall.Shutdown(int(fd), syscall.SHUT_RDWR) })
	}
	return errors.Join(err, stopped, l.Close())
}
