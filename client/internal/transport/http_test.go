package transport

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/internal/base/silence"
)

// trickle answers the first request of HTTP/2 with a byte each second, and then falls silent. It answers no ping.
func trickle(conn net.Conn, lasts time.Duration) {
	go func() { _, _ = io.Copy(io.Discard, conn) }()
	time.Sleep(time.Second)
	_, _ = conn.Write([]byte{
		0, 0, 0, 4, 0, 0, 0, 0, 0, // SETTINGS
		0, 0, 1, 1, 4, 0, 0, 0, 1, 0x88, // HEADERS: 200
		0, 16, 0, 0, 0, 0, 0, 0, 1, // begins DATA of 4 KiB
	})
	for range lasts/time.Second - 1 {
		time.Sleep(time.Second)
		_, _ = conn.Write([]byte{0})
	}
}

func TestAConnectionLastsWhileBytesArrive(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		near, far := net.Pipe()
		go trickle(far, time.Minute)
		h := NewHTTPClient(nil)
		h.Transport.(*OwnTransport).DialContext = func(context.Context, string, string) (net.Conn, error) {
			return silence.Wrap(near), nil
		}
		began := time.Now()
		response, err := h.Get("http://localhost")
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		_, err = io.Copy(io.Discard, response.Body)
		if got, want := time.Since(began), time.Minute+pingAfter+pingTimeout; got != want || err == nil || !WasSilent(err) {
			t.Errorf("the connection ended after %v with %v, want silence after %v", got, err, want)
		}
	})
}
