package connector

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/router/links"
)

// Links forward requests through subscriptions. If no link uses such a subscription any more, it keeps the requests'
// senders waiting, and delays retention. So the leader deletes it. This is safe: a cluster that still answers creates
// the subscription again, and each request itself records which cluster has reserved it.

const (
	// joinWithin is how long a link's new subscription may have no member before the leader may delete it.
	joinWithin = 2 * time.Second
	// rejoinWithin is how long the leader keeps a subscription for a linked cluster that is connected but is not a
	// member.
	rejoinWithin = time.Minute
)

// answerers records which linked clusters this leader has seen as members of a subscription.
type answerers struct {
	clusters []event.Epoch // the clusters of the most recent members; nil if none was seen
	seen     time.Time     // when a linked cluster was last a member, or when the leader first checked
}

// removeUnused deletes the subscriptions that links have created but no longer use, until ctx ends. It runs on the
// leader.
func (c *Connector) removeUnused(ctx context.Context) error {
	var known map[uint64]*answerers // by the subscription's id
	for {
		changed := c.cfg.Links.Changed()
		all, subscriptions, err := c.linkedSubscriptions()
		if err != nil {
			return err
		}
		next := map[uint64]*answerers{}
		for _, s := range subscriptions {
			a := known[s.ID]
			if a == nil {
				a = &answerers{seen: time.Now()}
			}
			next[s.ID] = a
			if !c.isServed(&s.Config, a, all) {
				// If the deletion fails, the next check tries again.
				_ = c.cfg.Node.Propose(ctx, ops.DeleteSubscription, wire.AppendBytes(nil, 1, s.Config.Name))
			}
		}
		known = next
		var tick <-chan time.Time
		if len(all)+len(subscriptions) > 0 {
			tick = time.After(lookEvery)
		}
		select {
		case <-changed:
		case <-tick:
		case <-ctx.Done():
			return nil
		}
	}
}

// linkedSubscriptions returns all links, and all subscriptions that links have made here.
func (c *Connector) linkedSubscriptions() (all []*links.Link, made []router.Subscription, err error) {
	v := c.cfg.Node.View()
	defer v.Close()
	for _, prefix := range []string{forward.Ask(""), forward.Answer("")} {
		for s, err := range router.Subscriptions(v, prefix, "") {
			if err != nil {
				return nil, nil, err
			}
			if s.Linked {
				made = append(made, s)
			}
		}
	}
	all, err = links.All(v)
	return all, made, err
}

// isServed reports whether a link forwards a subscription's requests, or may do so again. It also records which
// clusters are members now.
func (c *Connector) isServed(s *event.Subscription, a *answerers, all []*links.Link) bool {
	if name, ok := strings.CutPrefix(s.Name, forward.Ask("")); ok {
		return slices.ContainsFunc(all, func(l *links.Link) bool { return l.Name == name && !l.Accepted && len(asks(l)) > 0 })
	}
	members, err := c.cfg.Router.ClustersOf(s.Name)
	if err != nil {
		return true // Delivery is starting or stopping on this node, so the members are unknown.
	}
	if len(members) > 0 {
		a.clusters = members
	}
	// Count only members whose link still exists. The member of a removed link stays until it gets a request.
	if slices.ContainsFunc(all, func(l *links.Link) bool { return slices.Contains(members, l.Peer.Cluster()) }) {
		a.seen = time.Now()
	}
	return time.Since(a.seen) < joinWithin ||
		slices.ContainsFunc(all, func(l *links.Link) bool { return offers(l, s) && a.awaits(l, c.conditionOf(l)) })
}

// offers reports whether the settings of a link let its other cluster answer the requests of a subscription.
func offers(l *links.Link, s *event.Subscription) bool {
	return l.Accepted && (len(forward.Intersect(l.Config.Share, forward.Types(&s.Filter))) > 0 ||
		slices.ContainsFunc(l.Config.Ask, func(pattern string) bool { return forward.Answer(pattern) == s.Name }))
}

// awaits reports whether a linked cluster may still rejoin the subscription. A disconnected cluster is no longer
// expected after the link's max_hold_age.
func (a *answerers) awaits(l *links.Link, k condition) bool {
	switch hold, _ := l.Config.Hold(); {
	case a.clusters != nil && !slices.Contains(a.clusters, l.Peer.Cluster()):
		return false
	case k.state == stateConnected:
		return min(time.Since(a.seen), time.Since(k.since)) < rejoinWithin
	default:
		return time.Since(a.seen) < hold
	}
}
