package leader

import (
	"log/slog"
	"maps"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router/internal/leader/inbox"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/views"
)

const (
	// maxGone is how many dead letters a subscription keeps after retention has deleted their events. If there are
	// more, the oldest are deleted.
	maxGone = 100_000
	// These constants limit the leader's periodic search for dead letters to delete. The search examines no further
	// subscription after it has read maxForgetLooked rows. It deletes at most maxForgetAtOnce dead letters of one
	// subscription.
	maxForgetLooked = 10_000
	maxForgetAtOnce = 10_000
)

// The type cleanup deletes the rows of old generations, and surplus dead letters.
type cleanup struct {
	node   Node
	logger *slog.Logger
	counts *counts
	inbox  *inbox.Inbox
	subs   *subscriptions

	// garbage is true if seeks or deleted subscriptions may have left rows to delete. sweeping is true while an
	// operation that deletes such rows is in flight.
	garbage, sweeping bool
	// The method forgetDead deletes surplus dead letters. These fields hold the subscriptions that it has yet to check,
	// the number of its operations in flight, and how many dead letters it keeps (maxGone, except in tests).
	deadToCount []*queue
	forgetting  int
	keepGone    int
}

// sweep proposes to delete the rows that seeks and deleted subscriptions have left behind. It deletes a limited number
// at each tick.
func (c *cleanup) sweep() error {
	if !c.garbage || c.sweeping {
		return nil
	}
	v := c.node.View()
	defer v.Close()
	number, found, err := views.GarbageOf(v)
	if err != nil {
		return err
	}
	c.garbage = found
	if !found {
		return nil
	}
	c.sweeping = true
	c.node.Enqueue(ops.Sweep, routerop.EncodeSweep(number, routerop.MaxSweep), func(err *event.Error) {
		c.inbox.Add(inbox.Outcome{Failed: err != nil, Then: func() { c.sweeping = false }})
	})
	return nil
}

// forgetDead proposes to delete dead letters whose events are gone, if a subscription has too many of them. Each call
// checks some subscriptions, and the next call continues with the others.
func (c *cleanup) forgetDead() error {
	if c.forgetting > 0 {
		return nil
	}
	if len(c.deadToCount) == 0 {
		c.deadToCount = slices.AppendSeq(c.deadToCount, maps.Values(c.subs.queues))
	}
	v := c.node.View()
	defer v.Close()
	for looked := 0; looked < maxForgetLooked && len(c.deadToCount) > 0 && c.forgetting == 0; {
		last := len(c.deadToCount) - 1
		id := c.deadToCount[last].ID
		c.deadToCount = c.deadToCount[:last]
		through, count, err := countGone(v, id, c.keepGone)
		if err != nil {
			return err
		}
		looked += 1 + count
		for count -= c.keepGone; count > 0; count -= routerop.MaxForget {
			c.forgetting++
			// If the operation fails, a later check finds the dead letters again.
			c.node.Enqueue(ops.Forget, routerop.EncodeForget(id, through), func(*event.Error) {
				c.inbox.Add(inbox.Outcome{Then: func() { c.forgetting-- }})
			})
		}
	}
	return nil
}

// countGone counts the dead letters whose events retention has deleted. A given number of the newest (stay) are to be
// kept, and the count stops at maxForgetAtOnce beyond that number. The first result is the position of the newest dead
// letter to delete, or 0 if there is none.
func countGone(v *core.View, id uint64, stay int) (through event.Position, count int, err error) {
	it := v.Scan(rows.Table, rows.EventKey(rows.KindDead, id, 0), rows.EventKey(rows.KindDead, id, v.Mark.First), true)
	defer it.Close()
	for ; count < stay+maxForgetAtOnce && it.Next(); count++ {
		if count == stay {
			through = rows.PositionOf(it.Key())
		}
	}
	return through, count, it.Err()
}

// forgotten counts and logs the dead letters that a forget operation has deleted.
func (c *cleanup) forgotten(n note.Forgotten) {
	c.counts.forgotten.Add(uint64(n.Count))
	name := ""
	for _, q := range c.subs.queues {
		if q.ID == n.ID {
			name = q.Config.Name
		}
	}
	c.logger.Warn("a subscription has too many dead letters whose events retention has ended; the oldest are forgotten",
		"subscription", name, "forgotten", n.Count, "to", uint64(n.To), "most", maxGone)
}
