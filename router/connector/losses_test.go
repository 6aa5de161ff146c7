package connector

import (
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/links"
)

// losses returns the recorded losses: cause, alarm and positions.
func (c *cluster) losses() (text string) {
	v := c.View()
	defer v.Close()
	for list, err := range v.RecordedLosses(core.LossQuery{Object: core.Links}) {
		for _, l := range must(list, err).Losses {
			text += fmt.Sprint(l.By, " ", l.Alarm, " ", l.Positions, ";")
		}
	}
	return text
}

func TestBothSidesRecordWhatALinkLoses(t *testing.T) {
	t.Parallel()
	for hold, alarm := range map[time.Duration]bool{0: true, event.DefaultMaxHoldAge + 1: false} {
		t.Run(hold.String(), func(t *testing.T) {
			eachWay(t, holdFor(hold), func(t *testing.T, w *world, from, to *cluster, _ func() *edriv1.LinkFlow) {
				from.put("order", 1)
				time.Sleep(3 * greetEvery)
				w.cutLines(w.cluster("hub"))
				from.put("order", 2)
				from.put("other", 1)
				from.put("order", 1)
				from.purge(2)
				from.outwaitLinks(6)
				v := from.View()
				plan := must(v.PlanRetain(6))
				v.Close()
				from.apply(plan.Commit(0))
				w.cut.Store(false)
				time.Sleep(time.Minute)
				want := fmt.Sprintf("retention %v [{3 3} {5 5}];", alarm)
				if alarm {
					want += "purge false [{2 2}];"
				} else {
					want = "purge false [{2 2}];" + want
				}
				if got := from.losses(); got != want {
					t.Errorf("the source has the losses %s, want %s", got, want)
				}
				if got, want := to.losses(), "gap false [{2 5}];"; got != want {
					t.Errorf("the destination has the losses %s, want %s", got, want)
				}
			})
		})
	}
}

// outwaitLinks gives up the unsent events before a position, as if the links' holds had passed.
func (c *cluster) outwaitLinks(before event.Position) {
	v := c.View()
	all := must(links.All(v))
	v.Close()
	for _, l := range all {
		number, body := links.Encode(&links.Hold{Name: l.Name, Revision: l.Revision, Release: before})
		c.apply(core.InternalCommit(number, body, 0))
	}
}
