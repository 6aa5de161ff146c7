package silence

import (
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// lifetime wraps a connection whose peer sends a byte each second for a while. It yields how long the connection lasts.
func lifetime(t *testing.T, speaks time.Duration, wrap func(net.Conn) net.Conn) <-chan time.Duration {
	near, far := net.Pipe()
	conn, began, lasted := wrap(near), time.Now(), make(chan time.Duration, 1)
	go func() {
		for range speaks / time.Second {
			time.Sleep(time.Second)
			_, _ = far.Write([]byte{0})
		}
	}()
	go func() {
		if _, err := io.Copy(io.Discard, conn); !errors.Is(err, ErrSilent) {
			t.Errorf("the connection ended with %v", err)
		}
		lasted <- time.Since(began)
	}()
	return lasted
}

func TestBytesCountAsLifeAndTheLongestLimitHolds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		got := <-lifetime(t, time.Hour, func(raw net.Conn) net.Conn {
			conn := Wrap(raw)
			for _, limit := range []time.Duration{10 * time.Second, time.Minute, 10 * time.Second} {
				Allow(conn, limit)
			}
			return conn
		})
		if got != time.Hour+time.Minute {
			t.Errorf("the connection lasted %v", got)
		}
	})
}

func TestASilentConnectionHasMoreTimeWhileItsLineLives(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := &Group{All: 10 * time.Second, One: time.Minute}
		early, late, last := lifetime(t, 0, g.Add), lifetime(t, 80*time.Second, g.Add), lifetime(t, 100*time.Second, g.Add)
		got := [...]time.Duration{<-early, <-late, <-last}
		if want := [...]time.Duration{time.Minute, 110 * time.Second, 110 * time.Second}; got != want {
			t.Errorf("the connections lasted %v, want %v", got, want)
		}
	})
}
