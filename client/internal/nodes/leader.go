package nodes

import (
	"context"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

// ClusterStatus is the procedure that returns a node's view of its cluster.
const ClusterStatus Unary[edriv1.StatusRequest, edriv1.StatusResponse] = rpcnames.ClusterStatusProcedure

const (
	// LocateTimeout limits a request for a node's status.
	LocateTimeout = 1 * time.Second
	// watchInterval is how often a client that is sending commits checks whether the leader has changed. A former
	// leader still forwards commits, but that is slower.
	watchInterval = 2 * time.Second
	// MaxWatch is the longest pause between two checks for a new leader, if the client cannot reach the leader.
	MaxWatch = 1 * time.Minute
)

// Locate returns the leader and its epoch. If the leader is unknown or unreachable, locate returns the
// server that answered, which forwards calls. With an error it returns the server that it asked.
func (c *Cluster) Locate(ctx context.Context) (*Server, []byte, *event.Error) {
	n := c.Servers.TowardsLeader()
	status, err := c.Consult(ctx, n)
	if err != nil {
		return n, nil, err
	}
	leader := c.Servers.Named(status.LeaderUrl)
	if leader == nil || leader == n {
		return n, status.Epoch, nil
	}
	its, err := c.Consult(ctx, leader)
	if err != nil {
		return n, status.Epoch, nil
	}
	return leader, its.Epoch, nil
}

// Consult asks a server for its status and adopts its view of the cluster. After an error, the next call
// goes to another server.
func (c *Cluster) Consult(ctx context.Context, n *Server) (*edriv1.StatusResponse, *event.Error) {
	status, err := n.AskStatus(ctx)
	if err != nil {
		c.Failed(n, err, false)
		return nil, err
	}
	return status, c.Servers.Adopt(n, status)
}

// Verify verifies before a call that server n still belongs to the client's cluster. Only a discovered node without a
// recent check needs this, because another cluster may have taken over its URL.
func (c *Cluster) Verify(ctx context.Context, n *Server) *event.Error {
	if !c.Servers.doubts(n) {
		return nil
	}
	_, err := c.Consult(ctx, n)
	return err
}

// LearnMembers starts the background work that discovers the cluster's nodes and chooses a server. Reads call it, so
// that a client that only reads also survives the replacement of its configured servers.
func (c *Cluster) LearnMembers() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.learning || c.closed {
		return
	}
	c.learning = true
	c.running.Go(c.keepLearning)
	c.running.Go(c.keepChoosing)
}

// keepLearning asks the current server for the list of the cluster's nodes, at once and then periodically, until the
// client is closed.
func (c *Cluster) keepLearning() {
	for {
		wait := c.WatchEvery
		n, _ := c.Servers.alternatives() // any would mark an idle client as in use
		if status, err := n.AskStatus(c.Life); err == nil && c.Servers.Adopt(n, status) == nil {
			wait = MaxWatch
		}
		if timing.Sleep(c.Life, wait) != nil {
			return
		}
	}
}

// AskStatus requests the node's status once.
func (n *Server) AskStatus(ctx context.Context) (*edriv1.StatusResponse, *event.Error) {
	return askStatusVia(ctx, n, n.monitor.over(n.http))
}

// askStatusVia requests a node's status through the given HTTP client. It passes the node's id and the round-trip
// time to the monitor, which detects when the node becomes unreachable.
func askStatusVia(ctx context.Context, n *Server, via connect.HTTPClient) (*edriv1.StatusResponse, *event.Error) {
	ctx, cancel := context.WithTimeout(ctx, LocateTimeout)
	defer cancel()
	began, response := time.Now(), new(edriv1.StatusResponse)
	// Do not use clientOf: its cache would keep the HTTP client of the first call.
	own := connect.NewClient[AnyFrame, AnyFrame](via, n.base+string(ClusterStatus), procedureOptions)
	if err := exchange(ctx, own, &edriv1.StatusRequest{}, response); err != nil {
		return nil, rpcerr.From(err)
	}
	n.monitor.learn(response.NodeId, time.Since(began))
	return response, nil
}

// Failed records that a call failed at server n, so that the next call goes elsewhere. It also records the leader if
// the error names one. The argument answered is true if the server itself sent the error, so the server is alive and
// may recover in a moment.
func (c *Cluster) Failed(n *Server, err *event.Error, answered bool) {
	switch err.Code {
	case event.CodeUnavailable:
		if answered {
			c.Servers.passOver(n)
			return
		}
		c.Servers.failedAt(n)
	case event.CodeNotLeader, event.CodeDeadlineExceeded:
		c.Servers.failedAt(n)
		c.Servers.Named(err.Leader)
	}
}
