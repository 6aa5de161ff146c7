//go:build unix

package live

import (
	"errors"
	"syscall"
)

const canWriteNow = true

// writeNow writes as much as the socket takes at once.
func writeNow(socket syscall.RawConn, b []byte) (n int, err error) {
	closed := socket.Write(func(fd uintptr) bool {
		n, err = syscall.Write(int(fd), b)
		return true
	})
	if err == nil {
		err = closed
	}
	if passes(err) {
		err = nil
	}
	return max(n, 0), err
}

// hungUp reports whether the client has closed its side. Clients of an event stream send nothing, so
// that anything else is thrown away.
func hungUp(socket syscall.RawConn) bool {
	var space [512]byte
	var n int
	var err error
	closed := socket.Read(func(fd uintptr) bool {
		n, err = syscall.Read(int(fd), space[:])
		return true
	})
	return closed != nil || n == 0 && err == nil || err != nil && !passes(err)
}

// passes reports whether the same call may succeed later.
func passes(err error) bool {
	return errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EINTR)
}
