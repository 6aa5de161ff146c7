package objects

import (
	"context"
	"net"
)

// SetDial makes a bucket get all its connections from dial.
func SetDial(s Store, dial func(address string) (net.Conn, error)) {
	s.(*bucket).conn.dial = func(_ context.Context, _, address string) (net.Conn, error) { return dial(address) }
}

// RememberMountPoint acts as if an earlier call had found a disk mounted at the folder.
func RememberMountPoint(s Store) { s.(*mounted).wasMountPoint.Store(true) }
