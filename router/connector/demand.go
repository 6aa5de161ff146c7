package connector

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/router/links"
)

// demandPause is the shortest time between two checks of which event types this cluster's subscriptions select.
const demandPause = 100 * time.Millisecond

// demand lists the event types that this cluster wants from a link. They are the types that local subscriptions select,
// and that the link's Share setting allows. Both lists are sorted.
type demand struct {
	receive []string // the type patterns of the events to receive
	answer  []string // the exact types of the requests to answer
}

// demandIn returns the event types that this cluster's subscriptions select, limited to a link's shared type patterns.
// The callback returns the kind of a type; see Config.KindOf.
func demandIn(v *core.View, share []string, kindOf func(string) string) (demand, error) {
	var d demand
	for s, err := range router.Subscriptions(v, "", "") {
		if err != nil {
			return d, err
		}
		if s.Linked && forward.IsAsk(s.Config.Name) {
			continue
		}
		named := forward.Types(&s.Config.Filter)
		for _, pattern := range forward.Intersect(named, share) {
			// The subscriptions of linked clusters count too, so that a request can be forwarded through several
			// clusters.
			if slices.Contains(named, pattern) && !strings.HasSuffix(pattern, "*") && kindOf(pattern) != event.KindNotification {
				d.answer = append(d.answer, pattern)
			}
			if !s.Linked {
				d.receive = append(d.receive, pattern)
			}
		}
	}
	slices.Sort(d.receive)
	slices.Sort(d.answer)
	return demand{slices.Compact(d.receive), slices.Compact(d.answer)}, nil
}

// follow watches which of a link's shared event types the local subscriptions select. It passes these types to the
// callback at the start and after each subscription change, until ctx ends. The callback also gets the first change
// that the list may not reflect yet.
func (c *Connector) follow(ctx context.Context, l *links.Link, take func(d demand, next *forward.Change)) {
	for ctx.Err() == nil {
		next := c.cfg.Router.NextChange()
		d, err := c.currentDemand(ctx, l)
		if err == nil {
			take(d, next)
		}
		if timing.Sleep(ctx, demandPause) == nil && err == nil {
			select {
			case <-next.Done:
			case <-ctx.Done():
			}
		}
	}
}

func (c *Connector) currentDemand(ctx context.Context, l *links.Link) (demand, error) {
	// Wait until this node has applied all acknowledged writes, or it might read outdated subscriptions.
	if err := c.fresh(ctx); err != nil {
		return demand{}, err
	}
	v := c.cfg.Node.View()
	defer v.Close()
	return demandIn(v, l.Config.Share, c.cfg.KindOf)
}

// receiveByDemand makes each link with a Share setting receive the event types that this cluster's subscriptions
// currently select. It runs on the leader until ctx ends.
func (c *Connector) receiveByDemand(ctx context.Context) error {
	shares := func(l *links.Link) bool { return !l.Accepted && len(l.Config.Share) > 0 }
	return c.each(ctx, shares, func(ctx context.Context, l *links.Link) {
		c.follow(ctx, l, func(d demand, next *forward.Change) {
			old := c.demandOf(l.Name)
			wants := renew(old.wants, d.receive, old.nextChange.Load().Applied())
			if len(l.Config.Receive)+len(wants) > maxWants {
				wants = widen(wants, l.Config.Share)
			}
			c.setDemand(l.Name, wants)
			c.demandOf(l.Name).nextChange.Store(next)
		})
	})
}

// demandedSource delays incoming batches after a subscription has changed, until the list of event types to receive is
// updated. Otherwise the link could move past the first events of a newly subscribed type.
type demandedSource struct {
	source
	demand *wanted
}

func (s demandedSource) read(ctx context.Context, after event.Position, yield func(*batch) error) error {
	return s.source.read(ctx, after, func(b *batch) error {
		// Wait for at most two updates of the list of event types to receive. The second update began after the batch
		// arrived, so it is recent enough. Later changes must not delay the batch forever.
		for range 2 {
			for change := s.demand.nextChange.Load(); change.Applied() != 0 && change == s.demand.nextChange.Load(); {
				if err := timing.Sleep(ctx, settleLook); err != nil {
					return err
				}
			}
		}
		return yield(b)
	})
}

// renew builds the list of type patterns that a link receives, each with a start time. A pattern that the old list
// covers keeps its start time. A new pattern starts at the given time.
//
// An old pattern stays in the list while a wider pattern with a later start time replaces it, because the link may
// still have a backlog of the old pattern's types.
func renew(old []want, patterns []string, since int64) (wants []want) {
	for _, p := range patterns {
		start, covered := startOf(old, p)
		if !covered {
			start = since
		}
		wants = append(wants, want{p, start})
	}
	for _, o := range old {
		if start, covered := startOf(wants, o.pattern); covered && o.since < start {
			wants = append(wants, o)
		}
	}
	return wants
}

// startOf returns the earliest start time of the wants that cover a pattern.
func startOf(wants []want, pattern string) (start int64, covered bool) {
	for _, w := range wants {
		if forward.Covers(w.pattern, pattern) && (!covered || w.since < start) {
			start, covered = w.since, true
		}
	}
	return start, covered
}

// widen replaces a list that is too long by a link's shared patterns. They get the list's earliest start time, so
// that no backlog is skipped.
func widen(wants []want, share []string) []want {
	earliest := slices.MinFunc(wants, func(a, b want) int { return cmp.Compare(a.since, b.since) })
	return renew(nil, share, earliest.since)
}

// adjustForClockSkew keeps a link from missing the first events of a newly subscribed type. Each type pattern has a
// start time. If the other cluster's clock is far behind, these times are converted to that clock.
func adjustForClockSkew(wants []want, behind time.Duration) []want {
	wants = slices.Clone(wants)
	for i, w := range wants {
		if behind > consensus.MaxClockSkew {
			wants[i].since = max(w.since-int64(behind), 0)
		}
	}
	return wants
}
