package transport

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"testing/synctest"
)

// brokenWriter is a connection whose first write fails.
type brokenWriter struct {
	net.Conn
	writes int
}

func (c *brokenWriter) Write(b []byte) (int, error) {
	if c.writes++; c.writes == 1 {
		return 0, errors.New("no buffer space")
	}
	return len(b), nil
}

func TestAConnectionEndsAfterAFailedWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		defer theirs.Close()
		broken := &brokenWriter{Conn: ours}
		conn := &quietWriter{Conn: broken}
		for range 2 {
			if _, err := conn.Write([]byte("call")); err != nil {
				t.Fatalf("write: %v, want that only the reader fails", err)
			}
		}
		if broken.writes != 1 {
			t.Error("bytes were sent after a gap")
		}
		go io.WriteString(theirs, "refused")
		if said, err := io.ReadAll(conn); string(said) != "refused" || !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("read %q, %v; want the server's last words, then the end", said, err)
		}
	})
}
