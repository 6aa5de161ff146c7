package client

import (
	"bytes"
	"context"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
)

const (
	// locateTimeout limits a request for a node's status.
	locateTimeout = 1 * time.Second
	// watchInterval is how often a client that is sending commits checks whether the leader has changed. A former
	// leader still forwards commits, but that is slower.
	watchInterval = 2 * time.Second
	// maxWatch is the longest pause between two checks for a new leader, if the client cannot reach the leader.
	maxWatch = 1 * time.Minute
)

// locate returns the leader and its epoch. If the leader is unknown or unreachable, locate returns the
// server that answered, which forwards calls. With an error it returns the server that it asked.
func (c *Client) locate(ctx context.Context) (*server, []byte, *event.Error) {
	n := c.servers.towardsLeader()
	status, err := c.consult(ctx, n)
	if err != nil {
		return n, nil, err
	}
	leader := c.servers.named(status.LeaderUrl)
	if leader == nil || leader == n {
		return n, status.Epoch, nil
	}
	its, err := c.consult(ctx, leader)
	if err != nil {
		return n, status.Epoch, nil
	}
	return leader, its.Epoch, nil
}

// Epoch implements managers.EpochReader. It asks the server that Consume and Work would ask.
func (c *Client) Epoch(ctx context.Context) (epoch event.Epoch, err error) {
	err = c.askLeader(ctx, func(ctx context.Context, n *server) error {
		status, err := n.askStatus(ctx)
		if err == nil {
			err = c.servers.heed(n, status)
		}
		if err != nil {
			return err
		}
		copy(epoch[:], status.Epoch)
		return nil
	})
	return epoch, err
}

// checkEpoch returns epoch_changed if the cluster's epoch (got) differs from the expected epoch (want). A zero
// expected epoch accepts every cluster.
func checkEpoch(want event.Epoch, got []byte) *event.Error {
	if want.IsZero() || bytes.Equal(want[:], got) {
		return nil
	}
	return event.Errorf(event.CodeEpochChanged, "the cluster's epoch is no longer %s: it was restored or replaced", want)
}

// consult asks a server for its status and adopts its view of the cluster. After an error, the next call
// goes to another server.
func (c *Client) consult(ctx context.Context, n *server) (*edriv1.StatusResponse, *event.Error) {
	status, err := n.askStatus(ctx)
	if err != nil {
		c.lost(n, err, false)
		return nil, err
	}
	return status, c.servers.heed(n, status)
}

// vet verifies before a call that server n still belongs to the client's cluster. Only a discovered node without a
// recent check needs this, because another cluster may have taken over its URL.
func (c *Client) vet(ctx context.Context, n *server) *event.Error {
	if !c.servers.doubts(n) {
		return nil
	}
	_, err := c.consult(ctx, n)
	return err
}

// learnMembers starts the background work that discovers the cluster's nodes and chooses a server. Reads call it, so
// that a client that only reads also survives the replacement of its configured servers.
func (c *Client) learnMembers() {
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
func (c *Client) keepLearning() {
	for {
		wait := c.watchEvery
		n, _ := c.servers.alternatives() // any would mark an idle client as in use
		if status, err := n.askStatus(c.ctx); err == nil && c.servers.heed(n, status) == nil {
			wait = maxWatch
		}
		if timing.Sleep(c.ctx, wait) != nil {
			return
		}
	}
}

func (n *server) askStatus(ctx context.Context) (*edriv1.StatusResponse, *event.Error) {
	return askStatusVia(ctx, n, n.monitor.over(n.http))
}

// askStatusVia requests a node's status through the given HTTP client. It passes the node's id and the round-trip
// time to the monitor, which detects when the node becomes unreachable.
func askStatusVia(ctx context.Context, n *server, via connect.HTTPClient) (*edriv1.StatusResponse, *event.Error) {
	ctx, cancel := context.WithTimeout(ctx, locateTimeout)
	defer cancel()
	began, response := time.Now(), new(edriv1.StatusResponse)
	// Do not use clientOf: its cache would keep the HTTP client of the first call.
	own := connect.NewClient[anyFrame, anyFrame](via, n.base+string(clusterStatus), procedureOptions)
	if err := exchange(ctx, own, &edriv1.StatusRequest{}, response); err != nil {
		return nil, fromRPC(err)
	}
	n.monitor.learn(response.NodeId, time.Since(began))
	return response, nil
}

// lost records that a call failed at server n, so that the next call goes elsewhere. It also records the leader if
// the error names one. The argument answered is true if the server itself sent the error, so the server is alive and
// may recover in a moment.
func (c *Client) lost(n *server, err *event.Error, answered bool) {
	switch err.Code {
	case event.CodeUnavailable:
		if answered {
			c.servers.passOver(n)
			return
		}
		c.servers.failedAt(n)
	case event.CodeNotLeader, event.CodeDeadlineExceeded:
		c.servers.failedAt(n)
		c.servers.named(err.Leader)
	}
}

// watch waits until a reachable node other than n leads, and returns that node's URL. It returns "" when
// ctx ends.
func (l *lane) watch(ctx context.Context, n *server) string {
	looks := timing.Backoff{First: l.client.watchEvery, Max: maxWatch}
	seen := l.sequence()
	for {
		if timing.Sleep(ctx, looks.Pause()) != nil {
			return ""
		}
		now := l.sequence()
		if now == seen {
			continue // no commit was sent since the last check
		}
		seen = now
		status, err := n.askStatus(ctx)
		if err != nil || l.client.servers.heed(n, status) != nil {
			continue // the commit stream detects a failed node by itself
		}
		leader := l.client.servers.named(status.LeaderUrl)
		if leader == nil || leader.url == n.url {
			continue
		}
		if _, err := l.client.consult(ctx, leader); err == nil {
			return leader.url
		}
		looks.Next()
	}
}
