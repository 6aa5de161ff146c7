package connector

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/router/links"
)

// demandPause is the shortest time between two looks at the subscriptions.
const demandPause = 100 * time.Millisecond

// demand is what the subscriptions of this cluster want of a link's shared types. Both lists are sorted.
type demand struct {
	receive []string // patterns
	answer  []string // whole types
}

// demandIn returns the demand for the types that match the patterns in share. kindOf is Config.KindOf.
func demandIn(v *core.View, share []string, kindOf func(string) string) (demand, error) {
	var d demand
	for s, err := range router.Subscriptions(v, "", "") {
		if err != nil {
			return d, err
		}
		if forward.IsAsk(s.Config.Name) {
			continue
		}
		named := forward.Types(&s.Config.Filter)
		for _, pattern := range forward.Intersect(named, share) {
			// A site's subscription counts too, so that a request passes several switches.
			if slices.Contains(named, pattern) && !strings.HasSuffix(pattern, "*") && kindOf(pattern) != event.KindNotification {
				d.answer = append(d.answer, pattern)
			}
			if !forward.IsSubscription(s.Config.Name) {
				d.receive = append(d.receive, pattern)
			}
		}
	}
	slices.Sort(d.receive)
	slices.Sort(d.answer)
	return demand{slices.Compact(d.receive), slices.Compact(d.answer)}, nil
}

// follow calls take with a link's demand, and again after each change of a subscription, until ctx ends.
// since is the stamp of the first change after the call before; 0: not known. follow returns the first
// change that it has not taken, for a later follow to go on from.
func (c *Connector) follow(ctx context.Context, l *links.Link, untaken *forward.Change, take func(d demand, since int64)) *forward.Change {
	for ctx.Err() == nil {
		next := c.cfg.Router.NextChange()
		d, err := c.currentDemand(ctx, l)
		if err == nil {
			take(d, untaken.Applied())
			untaken = next
		}
		if sleep(ctx, demandPause) == nil && err == nil {
			select {
			case <-next.Done:
			case <-ctx.Done():
			}
		}
	}
	return untaken
}

func (c *Connector) currentDemand(ctx context.Context, l *links.Link) (demand, error) {
	// A state that is old, or is being replaced by a snapshot, has the wrong subscriptions.
	if err := c.fresh(ctx); err != nil {
		return demand{}, err
	}
	v := c.cfg.Node.View()
	defer v.Close()
	return demandIn(v, l.Config.Share, c.cfg.KindOf)
}

// receiveByDemand makes the copies of all links follow the demand until ctx ends. It runs on the leader.
func (c *Connector) receiveByDemand(ctx context.Context) error {
	var untaken sync.Map // by link; it outlasts the link's revisions
	shares := func(l *links.Link) bool { return !l.Accepted && len(l.Config.Share) > 0 }
	return c.each(ctx, shares, func(ctx context.Context, l *links.Link) {
		stored, _ := untaken.Load(l.Name)
		from, _ := stored.(*forward.Change)
		untaken.Store(l.Name, c.follow(ctx, l, from, func(d demand, since int64) {
			if len(l.Config.Receive)+len(d.receive) > maxWants {
				d.receive = l.Config.Share
			}
			c.setDemand(l.Name, renew(c.demandOf(l.Name).wants, d.receive, since))
		}))
	})
}

// renew returns the wants of the patterns. A pattern that an old want covers keeps that want's time.
func renew(old []want, patterns []string, since int64) (wants []want) {
	for _, p := range patterns {
		w, covered := want{p, since}, false
		for _, o := range old {
			if forward.Covers(o.pattern, p) && (!covered || o.since < w.since) {
				w.since, covered = o.since, true
			}
		}
		wants = append(wants, w)
	}
	return wants
}

// inTimeOf returns the wants with times by the other side's clock, if that clock is far behind.
// Otherwise the link would miss the first events of a new demand.
func inTimeOf(wants []want, behind time.Duration) []want {
	wants = slices.Clone(wants)
	for i, w := range wants {
		if behind > consensus.MaxClockSkew {
			wants[i].since = max(w.since-int64(behind), 0)
		}
	}
	return wants
}
