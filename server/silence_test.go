package server

import (
	"bytes"
	"io"
	"net"
	"net/url"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/silence"
	"github.com/edri-io/edri/internal/base/slow"
)

// neverAnswersPings makes one request by HTTP/2, with a header of this name. The channel closes with the connection.
func neverAnswersPings(t *testing.T, address, header string) (net.Conn, <-chan struct{}) {
	conn := must[net.Conn](t)(net.Dial("tcp", address))
	t.Cleanup(func() { _ = conn.Close() })
	fields := append([]byte{0x82, 0x86, 0x84, 0, byte(len(header))}, bytes.ToLower([]byte(header))...) // GET, http, /
	fields = append(fields, 1, 'x')
	request := append([]byte("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), 0, 0, 0, 4, 0, 0, 0, 0, 0) // SETTINGS
	request = append(append(request, 0, 0, byte(len(fields)), 1, 5, 0, 0, 0, 1), fields...)  // HEADERS
	must[int](t)(conn.Write(request))
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		_, _ = io.Copy(io.Discard, conn)
	}()
	return conn, closed
}

func TestANodeCountsBytesAsLifeAndWaitsLongerForALink(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	address := must[*url.URL](t)(url.Parse(start(t, single(t)).URL())).Host
	_, link := neverAnswersPings(t, address, silence.LinkHeader)
	conn, slow := neverAnswersPings(t, address, "other")
	must[int](t)(conn.Write([]byte{0, 16, 0, 0xf0, 0, 0, 0, 0, 0})) // begins a frame of 4 KiB
	var silent <-chan struct{}
	for late := time.After(silence.OfLink); ; {
		select {
		case <-link:
			t.Fatal("the node has closed a link's connection")
		case <-slow:
			t.Fatal("the node has closed a connection that brings bytes")
		case <-late:
			t.Fatal("the node keeps a silent connection")
		case <-silent:
			return
		case <-time.After(200 * time.Millisecond):
			must[int](t)(conn.Write([]byte{0}))
		}
		if silent == nil { // it is the youngest, and must still be the first to end
			_, silent = neverAnswersPings(t, address, "other")
		}
	}
}
