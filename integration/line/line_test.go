package line_test

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/line"
)

// connect returns a line, and both ends of a connection over it.
func connect(t *testing.T) (l *line.Line, caller, server net.Conn) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	l, err = line.Open(listener.Addr().String())
	must(t, err)
	t.Cleanup(l.Close)
	caller = dial(t, l)
	server, err = listener.Accept()
	must(t, err)
	t.Cleanup(func() { server.Close() })
	return l, caller, server
}

func dial(t *testing.T, l *line.Line) net.Conn {
	t.Helper()
	c, err := net.Dial("tcp", l.Addresses()[0])
	must(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// pass sends 100 bytes, and returns the receiver's error.
func pass(t *testing.T, from, to net.Conn, patience time.Duration) error {
	t.Helper()
	_, err := from.Write(make([]byte, 100))
	must(t, err)
	must(t, to.SetReadDeadline(time.Now().Add(patience)))
	_, err = io.ReadFull(to, make([]byte, 100))
	return err
}

func TestASlowLineTakesItsTime(t *testing.T) {
	t.Parallel()
	l, caller, server := connect(t)
	l.Set(line.Fault{Delay: 30 * time.Millisecond, BytesPerSecond: 5000})
	began := time.Now()
	must(t, pass(t, caller, server, time.Minute))
	must(t, pass(t, server, caller, time.Minute))
	if took := time.Since(began); took < 100*time.Millisecond {
		t.Errorf("there and back in %v, want at least 100ms", took)
	}
}

func TestDroppedAnswersDoNotArriveAndRequestsDo(t *testing.T) {
	t.Parallel()
	l, caller, server := connect(t)
	l.Set(line.Fault{DropAnswers: true})
	must(t, pass(t, caller, server, time.Minute))
	if err := pass(t, server, caller, 100*time.Millisecond); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("got %v, want silence", err)
	}
}

func TestACutEndsOldAndNewConnections(t *testing.T) {
	t.Parallel()
	l, caller, server := connect(t)
	l.Set(line.Fault{Cut: true})
	for i, c := range []net.Conn{caller, server, dial(t, l)} {
		must(t, c.SetReadDeadline(time.Now().Add(time.Minute)))
		if _, err := c.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("connection %d: got %v, want its end", i, err)
		}
	}
}
