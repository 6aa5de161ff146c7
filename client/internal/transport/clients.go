package transport

import (
	"context"
	"net"
	"net/http"
	"strings"

	"github.com/edri-io/edri/internal/base/silence"
)

// Clients holds the HTTP clients that send requests to the servers.
type Clients struct {
	network *http.Client
	sockets map[string]*http.Client // one client for each Unix socket address
}

// NewClients creates the HTTP clients for the sockets among the normalised servers. All other servers use network.
func NewClients(network *http.Client, servers []string) Clients {
	c := Clients{network, map[string]*http.Client{}}
	for _, address := range servers {
		if IsSocket(address) {
			c.sockets[address] = newSocketClient(strings.TrimPrefix(address, socketScheme))
		}
	}
	return c
}

// Of returns the HTTP client for a server, and the base URL of its procedures.
func (c Clients) Of(server string) (*http.Client, string) {
	if !IsSocket(server) {
		return c.network, server
	}
	if h := c.sockets[server]; h != nil {
		return h, "http://localhost"
	}
	// A program that only replays histories uses the fake transport noCluster for sockets too.
	return c.network, "http://localhost"
}

// Refused reports whether a server refuses connections until a person changes something.
func (c Clients) Refused(server string) bool {
	next := c.network.Transport
	if with, ok := next.(*tokenTransport); ok {
		next = with.next
	}
	own, ok := next.(*OwnTransport)
	return ok && own.refusals.of(server)
}

// CloseIdle closes all idle connections.
func (c Clients) CloseIdle() {
	c.network.CloseIdleConnections()
	for _, h := range c.sockets {
		h.CloseIdleConnections()
	}
}

// newSocketClient returns a client that sends all requests to a socket.
func newSocketClient(path string) *http.Client {
	h := NewHTTPClient(nil)
	transport := h.Transport.(*OwnTransport)
	transport.Proxy = nil
	transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
		conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "unix", path)
		if err != nil {
			return nil, err
		}
		return silence.Wrap(conn), nil
	}
	return h
}
