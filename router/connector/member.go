package connector

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/managers"
)

const (
	// These limit how many requests a node forwards at once for each subscription of a link. The first limit is for
	// outgoing requests, and the second for requests that this cluster answers.
	askConcurrency    = 1024
	answerConcurrency = 256
	// memberGrace is how long a node waits for the responses to forwarded requests when it leaves a link's
	// subscription.
	memberGrace = 300 * time.Millisecond
	// longestRequest is a duration that exceeds the timeout of any request.
	longestRequest = 31 * 24 * time.Hour
	// A probe checks that a link works before requests are forwarded. probeEvery is how long a successful probe stays
	// valid. probeWithin is the timeout of a probe.
	probeEvery  = time.Second
	probeWithin = 10 * time.Second

	askDescription    = "A link takes these requests to its other side."
	answerDescription = "Linked clusters answer these requests."
)

// errLinkDown wraps the error of a failed check that the link works. The code that forwards requests raises no alarm
// for this error, because the link has its own alarm.
var errLinkDown = errors.New("the link takes no requests")

// subscription returns the settings of a subscription through which a link gets the requests to forward.
func subscription(name string, patterns []string, description string) event.Subscription {
	return event.Subscription{
		Name: name, Filter: forward.Requests(patterns...), Description: description, MaxInFlight: 100_000,
		// If a linked cluster does not reserve a request within this time, another cluster gets the request.
		AckWait: 10 * time.Second,
		// Broken connections count as attempts. After the last attempt, a request that a cluster has reserved waits for
		// its deadline.
		MaxDeliver: 100, Backoff: []time.Duration{200 * time.Millisecond, time.Second},
	}
}

// member consumes one of a link's subscriptions on this node, and forwards its requests.
type member struct {
	*requests
	subscription event.Subscription
	from, to     requestSide
	concurrency  int
	made         bool   // true while the subscription is assumed to exist
	tried        func() // decrements requests.starting after the first attempt to create the subscription
}

func (r *requests) member(s event.Subscription, from, to requestSide, concurrency int) *member {
	r.starting.Add(1)
	return &member{requests: r, subscription: s, from: from, to: to, concurrency: concurrency, tried: sync.OnceFunc(r.started)}
}

// run keeps this node joined to the subscription whenever the link can forward requests, until ctx ends.
func (m *member) run(ctx context.Context) {
	alarm := fmt.Sprintf("requests %q of link %q", m.subscription.Name, m.link.Name)
	clearAlarm := func() { m.cfg.Node.ClearAlarms(alarm, nil) }
	defer clearAlarm()
	pauses := timing.Backoff{First: firstRetry, Max: lastRetry}
	for {
		works := time.AfterFunc(greetEvery, clearAlarm)
		err := m.serve(ctx)
		if !works.Stop() {
			pauses.Reset()
		}
		switch code := event.CodeOf(err); {
		case ctx.Err() != nil:
			return
		case code == event.CodeNotFound && m.made && !errors.Is(err, errLinkDown):
			m.made = false
			continue
		case refusesRequest(code) && !errors.Is(err, errLinkDown):
			what := fmt.Sprintf("link %q cannot forward the requests of subscription %q", m.link.Name, m.subscription.Name)
			core.PrivateAlarm{Text: fmt.Sprintf("%s: %v", what, err), Object: core.Links, Name: m.link.Name, Public: what}.Raise(m.cfg.Node, alarm)
		}
		m.cfg.Logger.Debug("the member of a link has left", "link", m.link.Name, "subscription", m.subscription.Name, "error", err)
		if timing.Sleep(ctx, timing.Jitter(pauses.Next())) != nil {
			return
		}
	}
}

// serve joins the subscription, and forwards requests until something fails.
func (m *member) serve(ctx context.Context) error {
	if err := m.subscribe(ctx); err != nil {
		return err
	}
	if !m.open {
		<-ctx.Done() // The link is paused or not set up yet, so requests wait until the link changes.
		return nil
	}
	if err := m.prober.reach(ctx); err != nil {
		return err
	}
	ctx, leave := context.WithCancelCause(ctx)
	defer leave(nil)
	f := &forwarder{from: m.from, to: m.to, streamPrefix: m.link.Config.StreamPrefix, prefix: m.link.Config.Prefix, reach: m.prober.reach, leave: leave}
	err := m.from.client.Consume(ctx, m.subscription.Name, managers.Consumer{
		Member: forward.WithStreams(forward.Member(m.to.id, m.cfg.NodeName), f.streamPrefix), Concurrency: m.concurrency,
		Handle: f.handle, Timeout: longestRequest, Grace: memberGrace, Refused: m.refused,
	})
	if err != nil {
		return err
	}
	return context.Cause(ctx)
}

// subscribe creates the subscription. The subscription need not deliver earlier requests, because they have already
// failed with no_responder.
func (m *member) subscribe(ctx context.Context) error {
	defer m.tried()
	if m.made {
		return nil
	}
	atHome := forward.IsAsk(m.subscription.Name)
	if !atHome {
		// The other cluster may have removed the link, and the subscription with it.
		if err := m.prober.reach(ctx); err != nil {
			return err
		}
	}
	// Replace existing settings only in this cluster. Several linked clusters may share a subscription in the other
	// cluster.
	err := m.from.Subscribe(ctx, m.subscription, atHome)
	m.made = err == nil
	return err
}

func (m *member) refused(d managers.Delivery, err error) {
	if code := event.CodeOf(err); code != event.CodeStaleToken && code != event.CodeAlreadyAcked {
		m.cfg.Logger.Warn("the response to a forwarded request was refused", "link", m.link.Name, "subscription", d.Subscription, "position", d.Position, "error", err)
	}
}

// probe returns nil if both clusters work, and the other cluster still has the link and has not paused it.
func (c *Connector) probe(ctx context.Context, line *line, own origin.Lineage) error {
	welcome, err := line.greet(ctx, &edriv1.LinkGreeting{Lineage: own.Append(nil)})
	if err != nil {
		return err
	}
	switch peer, err := parseLineage(welcome.Lineage); {
	case err != nil:
		return err
	case peer.Current() != line.link.Peer.Current() || welcome.Name != line.link.PeerName || welcome.Paused:
		return errors.New("the other side is restored or another cluster, or has paused or removed the link")
	}
	if err := line.checkPeerLevel(ctx); err != nil {
		return err
	}
	return c.fresh(ctx)
}

// prober checks that a link works, so that this node reserves no requests that it cannot forward. It checks only when
// the node joins one of the link's subscriptions or gets a request.
type prober struct {
	probe func(context.Context) error
	turn  chan struct{} // a lock for the fields below, which can be awaited with a context
	at    time.Time     // when the last probe ended
	err   error
}

func newProber(probe func(context.Context) error) *prober {
	return &prober{probe: probe, turn: make(chan struct{}, 1)}
}

// reach returns an error if the link is down. It reuses the result of a recent check if it can.
func (p *prober) reach(ctx context.Context) error {
	asked := time.Now()
	select {
	case p.turn <- struct{}{}:
		defer func() { <-p.turn }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if p.at.After(asked) || p.err == nil && asked.Sub(p.at) < probeEvery {
		return p.err
	}
	within, cancel := context.WithTimeout(ctx, probeWithin)
	defer cancel()
	err := p.probe(within)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	p.at, p.err = time.Now(), nil
	if err != nil {
		p.err = fmt.Errorf("%w: %w", errLinkDown, err)
	}
	return p.err
}
