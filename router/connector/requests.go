package connector

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/router/links"
)

// retireWithin is how long a changed or deleted link tries to delete its subscriptions in the other cluster.
const retireWithin = 5 * time.Second

// Run forwards the requests of all links for which this cluster opens the connections, until ctx ends. Call it on every
// node. It returns only storage errors.
func (c *Connector) Run(ctx context.Context) error {
	return c.each(ctx, forwards, func(revision context.Context, l *links.Link) {
		if err := c.forward(ctx, revision, l); err != nil {
			c.cfg.Logger.Error("the link cannot forward requests", "link", l.Name, "error", err)
		}
	})
}

func forwards(l *links.Link) bool { return !l.Accepted && len(asks(l))+len(l.Config.Answer) > 0 }

// asks returns the type patterns of the requests that a link forwards to the other cluster. The router does not forward
// a request if a local subscription names its type.
func asks(l *links.Link) []string { return slices.Concat(l.Config.Ask, l.Config.Share) }

// requests forwards the requests of one link on one node. It is replaced when the link's definition changes.
type requests struct {
	*Connector
	link        *links.Link
	open        bool
	here, there requestSide
	prober      *prober
	// This counts the members that have not yet tried to create their subscriptions. It is one higher while members are
	// still being added.
	starting atomic.Int32
}

// started decrements r.starting. At 0, it records that this node has tried to create all of the link's subscriptions
// (see hasSubscribed).
func (r *requests) started() {
	if r.starting.Add(-1) == 0 {
		r.subscribed.Store(r.link.Name, r.link.Revision)
	}
}

// hasSubscribed reports whether this node has tried to create the subscriptions that the link's current definition
// needs, with or without success.
func (c *Connector) hasSubscribed(l *links.Link) bool {
	revision, _ := c.subscribed.Load(l.Name)
	return !forwards(l) || l.Paused || revision == l.Revision
}

// This method forwards a link's requests until the link changes, which ends the second context. It then deletes the
// subscriptions in the other cluster that are no longer needed. The first context lasts as long as the node runs.
func (c *Connector) forward(life, revision context.Context, l *links.Link) error {
	if c.awaitFresh(revision) != nil {
		return nil
	}
	line := c.dial(l)
	defer line.close()
	r, err := c.newRequests(line)
	if err != nil {
		return err
	}
	dropped := r.dropped(r.run(revision))
	if len(dropped) == 0 {
		return nil
	}
	remote, err := line.client()
	if err != nil {
		return err
	}
	defer remote.Close()
	ctx, cancel := context.WithTimeout(life, retireWithin)
	defer cancel()
	for _, pattern := range dropped {
		r.retire(ctx, remote, pattern)
	}
	return nil
}

// newRequests creates the clients for both clusters. The caller must call requests.run, which closes them.
func (c *Connector) newRequests(line *line) (*requests, error) {
	l, v := line.link, c.cfg.Node.View()
	own, err := v.Lineage()
	v.Close()
	if err != nil {
		return nil, err
	}
	local, err := c.cfg.ClientAs(l.Actor)
	if err != nil {
		return nil, err
	}
	remote, err := line.client()
	if err != nil {
		return nil, errors.Join(err, local.Close())
	}
	return &requests{
		Connector: c, link: l, open: l.Open(own.Current()),
		here: sideOf(local, own.Cluster(), l.Name), there: sideOf(remote, l.Peer.Cluster(), l.PeerName),
		prober: newProber(func(ctx context.Context) error { return c.probe(ctx, line, own) }),
	}, nil
}

// run forwards requests in both directions until ctx ends, and closes the clients. It returns the type patterns of the
// requests that this cluster was answering at the end.
func (r *requests) run(ctx context.Context) (answered []string) {
	var members, closing sync.WaitGroup
	r.starting.Add(1)
	defer r.subscribed.Delete(r.link.Name)
	if patterns := asks(r.link); len(patterns) > 0 {
		s := subscription(forward.Ask(r.link.Name), patterns, askDescription)
		s.StreamPrefix = r.link.Config.StreamPrefix
		m := r.member(s, r.here, r.there, askConcurrency)
		members.Go(func() { m.run(ctx) })
	}
	if r.open {
		members.Go(func() { answered = r.answer(ctx) })
	}
	<-ctx.Done()
	// Close the clients after a grace period. A member whose cluster is unreachable would keep trying to acknowledge
	// its requests, and delay the restart of the changed link.
	patience, over := context.WithTimeout(context.WithoutCancel(ctx), 2*memberGrace)
	for _, side := range []requestSide{r.here, r.there} {
		closing.Go(func() {
			<-patience.Done()
			_ = side.client.Close() // Close never fails
		})
	}
	members.Wait()
	over()
	closing.Wait()
	return answered
}

// awaitFresh returns when the node knows all acknowledged changes, or ctx ends. A node that has just
// started may have a link that was deleted long ago.
func (c *Connector) awaitFresh(ctx context.Context) error {
	for c.fresh(ctx) != nil {
		if err := timing.Sleep(ctx, demandPause); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func sideOf(c *client.Client, id event.Epoch, link string) requestSide {
	return requestSide{id: id, link: link, Calls: c.Forwarding(), client: c}
}

// answer joins a subscription in the other cluster for each pattern of request types that this cluster answers. It
// returns the last patterns when ctx has ended and all members have left.
func (r *requests) answer(ctx context.Context) (patterns []string) {
	var running sync.WaitGroup
	defer running.Wait()
	stops := map[string]context.CancelFunc{}
	started := sync.OnceFunc(r.started)
	take := func(d demand, _ *forward.Change) {
		defer started()
		patterns = slices.Concat(r.link.Config.Answer, d.answer)
		for pattern, stop := range stops {
			if !slices.Contains(patterns, pattern) {
				stop()
				delete(stops, pattern)
			}
		}
		for _, pattern := range patterns {
			if stops[pattern] != nil {
				continue
			}
			wanted, stop := context.WithCancel(ctx)
			stops[pattern] = stop
			m := r.member(subscription(forward.Answer(pattern), []string{pattern}, answerDescription), r.there, r.here, answerConcurrency)
			running.Go(func() {
				m.run(wanted)
				r.retire(ctx, r.there.client, pattern)
			})
		}
	}
	if len(r.link.Config.Share) > 0 {
		r.follow(ctx, r.link, take)
	} else {
		take(demand{}, nil)
		<-ctx.Done()
	}
	return patterns
}

// dropped filters a list of request type patterns. It returns the patterns that this cluster no longer answers, because
// the link was changed or deleted.
func (r *requests) dropped(patterns []string) []string {
	l, err := r.row(r.link.Name)
	if event.CodeOf(err) == event.CodeNotFound {
		return patterns
	}
	return slices.DeleteFunc(patterns, func(p string) bool {
		return err != nil || slices.Contains(l.Config.Answer, p) ||
			!slices.Contains(r.link.Config.Answer, p) && len(forward.Intersect(l.Config.Share, []string{p})) > 0
	})
}

// retire deletes the other cluster's subscription for a pattern of request types, unless the subscription has members.
// Such requests then fail at once with no_responder. A disconnected cluster that still answers them creates the
// subscription again when it reconnects.
func (r *requests) retire(ctx context.Context, there *client.Client, pattern string) {
	if ctx.Err() != nil {
		return
	}
	name := forward.Answer(pattern)
	info, err := there.Subscription(ctx, name, client.Linearizable)
	// The description shows that a link created the subscription, and not a user's program.
	if err == nil && info.Members == 0 && info.Description == answerDescription {
		err = there.DeleteSubscription(ctx, name)
	}
	if err != nil && event.CodeOf(err) != event.CodeNotFound && !errors.Is(ctx.Err(), context.Canceled) {
		r.cfg.Logger.Warn("the other side still has a subscription that this side has left; remove it there if no other site needs it",
			"link", r.link.Name, "subscription", name, "error", err)
	}
}
