package oslimit

import (
	"errors"
	"math"
	"net"
	"syscall"
)

const (
	// unlimited stands for any higher limit, so that sums cannot overflow.
	unlimited = 1 << 60
	// maxReserve bounds the descriptors that only the node's data may take.
	maxReserve = 1024
)

// ErrFiles says that the remaining files are reserved for more important users.
var ErrFiles = errors.New("the process is near its limit of open files; raise it with LimitNOFILE or ulimit -n")

// User is the kind of caller for whom a file or a connection is opened.
type User int

// The users, in the order in which they are refused.
const (
	Visitor User = iota // of a site: connections, uploads and downloads
	Push                // connections to the receivers of pushes
	Client              // of the API
	Trusted             // calls of the API from this machine, or between members
	Member              // the Raft port and the administrator's socket
)

// Files returns how many files the process may have open.
func Files() int { return int(min(fileLimit(), math.MaxInt32)) }

// Ceiling returns the lowest descriptor that the user must not keep.
func (u User) Ceiling() int { return u.ceiling(Files()) }

func (u User) ceiling(limit int) int {
	reserve := min(limit/4, maxReserve)
	clients := limit - reserve*3/2
	switch u {
	case Visitor:
		return clients - limit/8
	case Push:
		return clients - limit/16
	case Client:
		return clients
	case Trusted:
		return clients + reserve/4
	}
	return limit - reserve
}

// MayKeep reports whether a file or a connection that was just opened may stay open.
func (u User) MayKeep(file any) bool { return Descriptor(file) < u.Ceiling() }

// Keep passes on a new connection. If the user may not keep the connection, Keep closes it and returns ErrFiles.
func (u User) Keep(conn net.Conn, err error) (net.Conn, error) {
	if err == nil && !u.MayKeep(conn) {
		_ = conn.Close() // nothing was sent
		return nil, ErrFiles
	}
	return conn, err
}

// Descriptor returns the descriptor of a file or a connection, or 0 if it has none.
func Descriptor(file any) (descriptor int) {
	switch f := file.(type) {
	case syscall.Conn:
		if raw, err := f.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) { descriptor = int(fd) }) // a closed file has none
		}
	case interface{ NetConn() net.Conn }:
		return Descriptor(f.NetConn())
	}
	return descriptor
}

// Listener returns a port that closes the connections which the user may not keep.
func (u User) Listener(port net.Listener) net.Listener { return listener{port, u} }

type listener struct {
	net.Listener
	user User
}

// Accept implements net.Listener.
func (l listener) Accept() (net.Conn, error) {
	for {
		conn, err := l.user.Keep(l.Listener.Accept())
		if !errors.Is(err, ErrFiles) {
			return conn, err
		}
	}
}
