package api

import (
	"syscall"

	"golang.org/x/sys/unix"
)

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
