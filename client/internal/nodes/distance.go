package nodes

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/transport"
	"github.com/edri-io/edri/internal/base/timing"
)

// The SDKs for Python and TypeScript choose their node by the same rule and the same values (ADR 124).
const (
	// nearRoundTrip is the round-trip time up to which a client keeps its node, and does not look for a nearer node.
	nearRoundTrip = time.Millisecond
	// firstReview delays the first measurement of round-trip times, so that a short-lived program makes no
	// measurement.
	firstReview = 500 * time.Millisecond
	// reviewInterval is how often an active client asks its node which node is the leader.
	reviewInterval = 5 * time.Second
	// A survey measures the round-trip times to all configured servers, and load can distort its result. So the
	// client repeats a survey that finds no better server, after pauses that double up to surveyInterval.
	firstSurveyPause = 4 * time.Second
	surveyInterval   = time.Minute
	// A measurement takes minSamples round trips, and up to maxSamples if they fit into sampleTime.
	minSamples = 2
	maxSamples = 30
	sampleTime = 100 * time.Millisecond
)

// distance holds the round-trip times that the client has measured to one server address.
type distance struct {
	// shortest has the shortest round trip ever measured, by node id. Load cannot raise a minimum, so load never
	// makes a client switch to another node.
	shortest map[string]time.Duration
	lastID   string
	// balanced is true if different nodes answer at this address, as behind a load balancer. The client then cannot
	// rely on reaching the leader there.
	balanced bool
}

// add records a round trip, and returns the node's shortest round trip.
func (d *distance) add(id string, roundTrip time.Duration) time.Duration {
	if before, seen := d.shortest[id]; seen {
		roundTrip = min(roundTrip, before)
		d.balanced = d.balanced || id != d.lastID
	}
	if d.shortest == nil {
		d.shortest = map[string]time.Duration{}
	}
	d.shortest[id], d.lastID = roundTrip, id
	return roundTrip
}

// candidate is a node that the client could send its calls to, with the measured round-trip time.
type candidate struct {
	server    *Server
	status    *edriv1.StatusResponse
	roundTrip time.Duration
	leads     bool
}

// cost estimates the latency of a call through this node. A follower's round-trip time counts twice, because a
// follower passes most calls on to the leader.
func (c *candidate) cost() time.Duration {
	if c.leads {
		return c.roundTrip
	}
	return 2 * c.roundTrip
}

// better returns the candidate with the lowest estimated latency, if that latency is at least a quarter below c's.
// Otherwise it returns nil. The slice others may contain nil items.
func (c *candidate) better(others []*candidate) (best *Server) {
	limit := c.cost() * 3 / 4
	for _, other := range others {
		if other == nil || !bytes.Equal(other.status.Epoch, c.status.Epoch) || other.status.Version != c.status.Version {
			continue
		}
		if other.cost() < limit {
			best, limit = other.server, other.cost()
		}
	}
	return best
}

// chooser moves a client's reads and requests to the best configured server. One goroutine owns it.
type chooser struct {
	servers    *Servers
	leaderID   string // the leader at the time when the servers were last measured
	nextSurvey time.Time
	pauses     timing.Backoff
}

// keepChoosing checks periodically whether another configured server would be faster, while the client is in use.
func (c *Cluster) keepChoosing() {
	// Never switch to or from a Unix socket: there the client is a different principal, with different permissions.
	if len(c.addresses.Servers) < 2 || c.Checking || slices.ContainsFunc(c.addresses.Servers, transport.IsSocket) {
		return
	}
	ch := chooser{servers: c.Servers}
	for pause := firstReview; timing.Sleep(c.Life, pause) == nil; pause = reviewInterval {
		if c.Servers.used.Swap(false) {
			ch.review(c.Life)
		}
	}
}

// review looks for a faster configured server, if the leader has changed or the last measurements are old.
func (ch *chooser) review(ctx context.Context) {
	current, others := ch.servers.alternatives()
	own := current.probe(ctx)
	if own == nil || own.status.LeaderId == ch.leaderID && time.Now().Before(ch.nextSurvey) {
		return
	}
	if own.status.LeaderId != ch.leaderID {
		ch.pauses = timing.Backoff{First: firstSurveyPause, Max: surveyInterval}
	}
	ch.leaderID, ch.nextSurvey = own.status.LeaderId, time.Now().Add(surveyInterval)
	own.sample(ctx, nearRoundTrip)
	ch.servers.forgetLeaderUnless(own.status.LeaderUrl)
	if own.roundTrip <= nearRoundTrip {
		return
	}
	found := make([]*candidate, len(others))
	var measuring sync.WaitGroup
	measuring.Go(func() { own.sample(ctx, nearRoundTrip) }) // again, so that all nodes are measured under the same load
	for i, n := range others {
		measuring.Go(func() {
			found[i] = n.probe(ctx)
			if found[i] != nil {
				found[i].sample(ctx, 0)
			}
		})
	}
	measuring.Wait()
	if best := own.better(found); best != nil && own.roundTrip > nearRoundTrip {
		ch.servers.cluster.Logger.Debug("moving to a better node", "from", current.URL, "to", best.URL)
		ch.servers.Chosen.Store(best)
		return
	}
	ch.nextSurvey = time.Now().Add(ch.pauses.Next())
}

// probe asks a server for its status. It returns nil unless the node is ready.
func (n *Server) probe(ctx context.Context) *candidate {
	began := time.Now()
	status, err := askStatusVia(ctx, n, n.http)
	if err != nil || !status.Ready {
		return nil
	}
	roundTrip := n.distance.add(status.NodeId, time.Since(began))
	return &candidate{n, status, roundTrip, status.NodeId == status.LeaderId && !n.distance.balanced}
}

// sample measures round trips to the node with its cheapest HTTP route, on the open connection. It stops early if a
// round trip takes no longer than the argument enough.
func (c *candidate) sample(ctx context.Context, enough time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, LocateTimeout)
	defer cancel()
	first := time.Now()
	for i := range maxSamples {
		began := time.Now()
		if c.roundTrip <= enough || i >= minSamples && began.Sub(first) > sampleTime || !c.server.isLive(ctx) {
			return
		}
		c.roundTrip = c.server.distance.add(c.status.NodeId, time.Since(began))
	}
}

func (n *Server) isLive(ctx context.Context) bool {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, n.base+"/livez", nil)
	if err != nil {
		return false
	}
	response, err := n.http.Do(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body)
	return err == nil && response.StatusCode == http.StatusOK
}
