//go:build !linux

package freeport

import "net"

func stopListening(l *net.TCPListener) error { return l.Close() }
