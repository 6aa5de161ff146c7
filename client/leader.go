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
	// locateTimeout bounds the question who leads.
	locateTimeout = 1 * time.Second
	// watchInterval is how often a lane that is used asks whether another node
	// leads by now: the old one forwards, which costs more.
	watchInterval = 2 * time.Second
	// maxWatch is how seldom it asks where the leader cannot be reached from here.
	maxWatch = 1 * time.Minute
)

// locate asks who leads, and returns the epoch of the server that it returns. Where the
// leader is not known, or not to be reached from here, the server that answered will do:
// it forwards. With an error it returns the server that it asked.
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

// checkEpoch refuses a cluster that does not have the epoch which a caller means; zero: any.
func checkEpoch(want event.Epoch, got []byte) *event.Error {
	if want.IsZero() || bytes.Equal(want[:], got) {
		return nil
	}
	return event.Errorf(event.CodeEpochChanged, "the cluster's epoch is no longer %s: it was restored or replaced", want)
}

// consult asks a server for its status and takes over its view of the cluster. After an
// error others are asked next.
func (c *Client) consult(ctx context.Context, n *server) (*edriv1.StatusResponse, *event.Error) {
	status, err := n.askStatus(ctx)
	if err != nil {
		c.lost(n, err, false)
		return nil, err
	}
	return status, c.servers.heed(n, status)
}

// vet consults a server, before it is called, if another cluster's may stand at its URL.
func (c *Client) vet(ctx context.Context, n *server) *event.Error {
	if !c.servers.doubts(n) {
		return nil
	}
	_, err := c.consult(ctx, n)
	return err
}

// learnMembers makes the client ask for the cluster's members from its first read
// on: one that only reads is to outlive the servers that it was told of.
func (c *Client) learnMembers() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.learning || c.closed {
		return
	}
	c.learning = true
	c.running.Go(c.keepLearning)
}

// keepLearning asks the server that is read from, at once and then from time to
// time, until the client is closed.
func (c *Client) keepLearning() {
	for {
		wait := c.watchEvery
		n := c.servers.any()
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

// askStatusVia also tells the node's monitor who has answered, and how soon.
func askStatusVia(ctx context.Context, n *server, via connect.HTTPClient) (*edriv1.StatusResponse, *event.Error) {
	ctx, cancel := context.WithTimeout(ctx, locateTimeout)
	defer cancel()
	began, response := time.Now(), new(edriv1.StatusResponse)
	own := connect.NewClient[anyFrame, anyFrame](via, n.base+string(clusterStatus), procedureOptions) // clientOf would keep the first via
	if err := exchange(ctx, own, &edriv1.StatusRequest{}, response); err != nil {
		return nil, fromRPC(err)
	}
	n.monitor.learn(response.NodeId, time.Since(began))
	return response, nil
}

// lost notes that a server did not serve, and who leads if it said so. answered:
// the error is the server's own, so that it lives, and may serve in a moment.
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

// watch returns the leader's URL when it is another than n's and answers, empty
// when ctx ends.
func (l *lane) watch(ctx context.Context, n *server) string {
	looks := timing.Backoff{First: l.client.watchEvery, Max: maxWatch}
	seen := l.sequence()
	for {
		if timing.Sleep(ctx, looks.Pause()) != nil {
			return ""
		}
		now := l.sequence()
		if now == seen {
			continue // nobody writes
		}
		seen = now
		status, err := n.askStatus(ctx)
		if err != nil || l.client.servers.heed(n, status) != nil {
			continue // the stream will notice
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
