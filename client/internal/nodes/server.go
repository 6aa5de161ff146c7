package nodes

import (
	"net/http"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/client/internal/revisions"
	"github.com/edri-io/edri/client/internal/transport"
	"github.com/edri-io/edri/event"
)

// Server holds the client's state for calling one node.
type Server struct {
	URL string
	// heeded is when the node last said that it belongs to the client's cluster. It is guarded by Servers.mu.
	heeded  time.Time
	epochs  *revisions.Tracker // tracks the cluster's epoch; nil if the client ignores this node's epoch
	epoch   event.Epoch        // the epoch in the node's last response; guarded by the mutex of epochs
	applied appliedWrites

	http connect.HTTPClient
	base string // the URL prefix of all RPCs; differs from url for a Unix socket
	// clients has a *connect.Client for each procedure that was called, by name.
	clients  sync.Map
	monitor  *monitor // detects a failure of the node; may be nil
	distance distance // measured round-trip times; only the goroutine of keepChoosing uses them

	beginCalls sync.Once
	calls      *Calls // the open requests at this node; created by CallsOf
}

func newServer(callers transport.Clients, address string) *Server {
	h, base := callers.Of(address)
	return &Server{URL: address, http: h, base: base}
}

// LastEpoch returns the epoch of the server's last response.
func (n *Server) LastEpoch() event.Epoch { return n.epochs.Of(&n.epoch) }

// over wraps an HTTP client for calls to the server. The wrappers track the server's epoch, announce the size
// limit for responses, and fail open requests if the node becomes unreachable.
func (n *Server) over(next connect.HTTPClient) connect.HTTPClient {
	if n.epochs != nil {
		next = epochClient{n, next}
	}
	return n.monitor.over(transport.LimitClient{Next: next})
}

// epochHeader is the HTTP response header in which a node reports its cluster's epoch.
const epochHeader = "Edri-Epoch"

// epochClient reads the epoch header of each response, and reports it to Server.epochs.
type epochClient struct {
	server *Server
	next   connect.HTTPClient
}

// Do implements connect.HTTPClient.
func (c epochClient) Do(r *http.Request) (*http.Response, error) {
	response, err := c.next.Do(r)
	if err != nil {
		return nil, err
	}
	if epoch, err := event.ParseEpoch(response.Header.Get(epochHeader)); err == nil {
		c.server.epochs.Meet(c.server.URL, &c.server.epoch, epoch)
	}
	return response, nil
}
