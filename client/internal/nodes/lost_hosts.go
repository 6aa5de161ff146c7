package nodes

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

const (
	// FirstLook is the delay before the client starts to monitor a node for failure. Short-lived programs have exited
	// by then.
	FirstLook = 100 * time.Millisecond
	// lossWait limits how long one AwaitLoss request waits for a node to fail. Proxies often end a request after a
	// minute.
	lossWait = 50 * time.Second
	// leastPatience is how long a node may take to answer a liveness check, in addition to two round trips.
	leastPatience = 50 * time.Millisecond
	// maxLostPause is the longest pause between checks of a node that answers the client but not the leader.
	maxLostPause = time.Second
)

var errNodeLost = errors.New("the node is silent, and its cluster has lost it")

// monitor fails all open requests to a node when the node's host becomes unreachable.
//
// While any request to the node is open, the monitor long-polls another node, the witness, with AwaitLoss. The witness
// answers when the leader has lost contact with the monitored node. If the node does not answer the client either, its
// requests fail as if the connection had broken. So callers need no failure detection of their own, requests to a slow
// leader continue, and an idle client does not poll.
type monitor struct {
	cluster *Cluster
	server  *Server
	heard   atomic.Uint64 // increases whenever a response or data arrives from the node

	mu        sync.Mutex
	open      map[*watched]struct{}
	running   bool
	id        string        // the node's server id, or empty if the node has not answered yet
	roundTrip time.Duration // how long the last status request took
}

// newMonitor returns a failure detector for node n. It returns nil if the client's server name ends in ".invalid"
// (RFC 6761). The HTTP transport of such a client chooses the nodes itself, so the monitor could not ask a specific
// other node about n.
func newMonitor(c *Cluster, n *Server) *monitor {
	if c == nil || c.Checking || strings.HasSuffix(c.addresses.Servers[0], ".invalid") {
		return nil
	}
	return &monitor{cluster: c, server: n, open: map[*watched]struct{}{}}
}

// over wraps an HTTP client, so that the monitor can cancel its requests when the node becomes unreachable.
func (l *monitor) over(next connect.HTTPClient) connect.HTTPClient {
	if l == nil {
		return next
	}
	return watchedClient{l, next}
}

type watchedClient struct {
	monitor *monitor
	next    connect.HTTPClient
}

// Do implements connect.HTTPClient.
func (c watchedClient) Do(r *http.Request) (*http.Response, error) {
	w := &watched{monitor: c.monitor}
	w.ctx, w.cancel = context.WithCancelCause(r.Context())
	c.monitor.add(w)
	response, err := c.next.Do(r.WithContext(w.ctx))
	if err != nil {
		defer w.end()
		return nil, w.explain(err)
	}
	c.monitor.heard.Add(1)
	w.body, response.Body = response.Body, w
	return response, nil
}

// watched is an open HTTP request that the monitor can cancel. It also wraps the body of the response.
type watched struct {
	monitor *monitor
	ctx     context.Context
	cancel  context.CancelCauseFunc
	body    io.ReadCloser
}

// Read implements io.Reader.
func (w *watched) Read(p []byte) (int, error) {
	n, err := w.body.Read(p)
	if n > 0 {
		w.monitor.heard.Add(1)
	}
	if err != nil && err != io.EOF {
		err = w.explain(err)
	}
	return n, err
}

// Close implements io.Closer.
func (w *watched) Close() error {
	defer w.end()
	return w.body.Close()
}

func (w *watched) explain(err error) error {
	if errors.Is(context.Cause(w.ctx), errNodeLost) {
		return errNodeLost
	}
	return err
}

func (w *watched) end() {
	w.cancel(nil)
	w.monitor.mu.Lock()
	defer w.monitor.mu.Unlock()
	delete(w.monitor.open, w)
}

func (l *monitor) add(w *watched) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open[w] = struct{}{}
	if !l.running {
		l.running = l.cluster.Launch(l.run)
	}
}

// needed reports whether any request to the node is open. If not, it marks the monitor as stopped, and monitor.run
// must return.
func (l *monitor) needed() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for w := range l.open {
		if w.ctx.Err() == nil {
			return true
		}
		delete(l.open, w) // the caller of a cancelled request may never close its body
	}
	l.running = false
	return false
}

// run asks the other nodes in turn whether the cluster has lost contact with the monitored node. It backs off after
// failures.
func (l *monitor) run() {
	pauses := timing.Backoff{First: FirstLook, Max: MaxWatch}
	turn := 0
	for timing.Sleep(l.cluster.Life, pauses.Next()) == nil && l.needed() {
		began := time.Now()
		loss := l.awaitLoss(l.cluster.Servers.witness(l.server, turn))
		if time.Since(began) > lossWait/5 {
			pauses.Reset()
		}
		switch {
		case loss == nil:
			turn++
			pauses.Max = MaxWatch
		case l.mayBeAmong(loss.Lost) && !l.hears(l.patience()):
			l.cluster.Servers.leave(l.server, loss.LeaderUrl)
			l.failAll()
			pauses.Reset()
		default:
			pauses.Max = maxLostPause
		}
	}
}

// awaitLoss asks another node, the witness, to answer when the cluster loses contact with the monitored node. It
// returns nil if there is no witness or the request fails.
func (l *monitor) awaitLoss(witness *Server) *edriv1.AwaitLossResponse {
	if witness == nil {
		return nil
	}
	request := &edriv1.AwaitLossRequest{ServerId: l.identify(witness), Wait: int64(lossWait)}
	ctx, cancel := context.WithTimeout(l.cluster.Life, lossWait+MaxPatience*FirstPatience)
	defer cancel()
	loss := new(edriv1.AwaitLossResponse)
	// No monitor watches this request. Otherwise the monitors of two nodes would keep each other running.
	if exchange(ctx, clientOf[AnyFrame, AnyFrame](witness, witness.http, rpcnames.FailoverAwaitLossProcedure), request, loss) != nil {
		return nil
	}
	return loss
}

// identify returns the node's server id, or "" if it cannot find the id. It tries several sources, because without an
// id the monitor must suspect this node whenever the cluster loses contact with any node.
func (l *monitor) identify(witness *Server) string {
	l.hears(l.patience()) // refresh the id, because the URL may now belong to another node
	if id := l.nodeID(); id != "" {
		return id
	}
	status, _ := askStatusVia(l.cluster.Life, witness, witness.http) // nil after an error
	for _, m := range status.GetMembers() {
		if url, err := l.cluster.addresses.MemberURL(m.ApiUrl); err == nil && url == l.server.URL && m.ServerId != "" {
			return m.ServerId
		}
	}
	l.hears(LocateTimeout)
	return l.nodeID()
}

func (l *monitor) mayBeAmong(ids []string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(ids) > 0 && l.id == "" || slices.Contains(ids, l.id)
}

// learn records the server id and the round-trip time from a status request to the node.
func (l *monitor) learn(id string, roundTrip time.Duration) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.id, l.roundTrip = id, roundTrip
}

func (l *monitor) nodeID() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.id
}

// patience returns how long the node may take to answer a liveness check.
func (l *monitor) patience() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.cluster.MonitorPatience + 2*l.roundTrip
}

// hears requests the node's status, and reports whether any data arrives from the node in time. A late answer still
// updates the server id and the round-trip time, so the next check waits longer.
func (l *monitor) hears(patience time.Duration) bool {
	heard, done := l.heard.Load(), make(chan struct{})
	l.cluster.Launch(func() {
		defer close(done)
		// An error response also proves that the node is alive.
		_, _ = askStatusVia(l.cluster.Life, l.server, probeClient{l})
	})
	select {
	case <-done:
	case <-time.After(patience):
	}
	return l.heard.Load() != heard
}

// probeClient sends the monitor's liveness checks to its node. They do not count as open requests, so failAll does
// not cancel them.
type probeClient struct{ monitor *monitor }

// Do implements connect.HTTPClient.
func (c probeClient) Do(r *http.Request) (*http.Response, error) {
	response, err := c.monitor.server.http.Do(r)
	if err == nil {
		c.monitor.heard.Add(1)
	}
	return response, err
}

func (l *monitor) failAll() {
	l.cluster.Logger.Debug("node is lost", "server", l.server.URL)
	l.mu.Lock()
	defer l.mu.Unlock()
	for w := range l.open {
		w.cancel(errNodeLost)
	}
	clear(l.open)
}
