package connector

import (
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// purge purges a stream up to its event at a position, and returns how many events links lose.
func (c *cluster) purge(through event.Position) (lost uint64) {
	v := c.View()
	last := must(v.Journal().Get(through))
	plan := must(v.PlanPurge(last.Stream, last.Revision+1, through))
	v.Close()
	c.apply(plan.Commit(0))
	for _, l := range plan.Losses {
		lost += l.Events
	}
	return lost
}

func TestTheOtherSideHearsOfAPurgedBacklog(t *testing.T) {
	eachWay(t, holdFor(time.Hour), func(t *testing.T, w *world, from, to *cluster, _ func() *edriv1.LinkFlow) {
		copied := from.put("order", 1)
		time.Sleep(3 * greetEvery)
		w.cutLines(w.cluster("hub"))
		waiting := from.put("order", 3)
		if lost := from.purge(3); lost != 2 {
			t.Errorf("the link loses %d events, want 2", lost)
		}
		w.cut.Store(false)
		time.Sleep(time.Minute)
		to.has("order", copied, waiting[2:])
		if gaps := to.gaps(); len(gaps) != 1 {
			t.Errorf("the gaps are %v, want one", gaps)
		}
	})
}

func TestAPurgeOfCopiedEventsIsAGapOnlyAfterARestore(t *testing.T) {
	eachWay(t, holdFor(time.Hour), func(t *testing.T, w *world, from, to *cluster, _ func() *edriv1.LinkFlow) {
		time.Sleep(greetEvery)
		backup := to.backup()
		from.put("order", 2)
		time.Sleep(3 * greetEvery)
		from.put("other", 1)
		lost := from.purge(2) + from.purge(3)
		time.Sleep(time.Minute)
		if lost != 0 || len(to.gaps()) != 0 {
			t.Errorf("the link loses %d events, and the gaps are %v", lost, to.gaps())
		}
		to = to.restore(backup)
		w.resumeAll()
		time.Sleep(time.Minute)
		if gaps := to.gaps(); len(gaps) != 1 {
			t.Errorf("after the restore the gaps are %v, want one", gaps)
		}
	})
}

// The data of deleted runs and of owners is purged by position.
func TestALinkHoldsSingleEventsAndHearsOfTheirPurge(t *testing.T) {
	eachWay(t, holdFor(time.Hour), func(t *testing.T, w *world, from, to *cluster, _ func() *edriv1.LinkFlow) {
		w.cutLines(w.cluster("hub"))
		waiting := from.put("order", 3)
		v := from.View()
		second := core.SingleEvents([]event.Position{2})
		if losses := must(v.Losses(second)); len(losses) != 1 || losses[0].Events != 1 || !must(v.Holds(losses[0], from.Now())) {
			t.Errorf("the losses are %+v, want one event that the link holds", losses)
		}
		body := must(v.AppendLosses(wire.AppendUint(nil, 1, 2), second))
		v.Close()
		from.apply(core.InternalCommit(ops.PurgeAnswers, body, 0))
		w.cut.Store(false)
		time.Sleep(time.Minute)
		to.has("order", waiting[:1], waiting[2:])
		if gaps := to.gaps(); len(gaps) != 1 {
			t.Errorf("the gaps are %v, want one", gaps)
		}
	})
}
