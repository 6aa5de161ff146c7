package engine

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/run"
)

// startSome starts runs one after the other, and returns how many each worker was given.
func (o *office) startSome(n int, workers ...*Session) string {
	o.Helper()
	for range n {
		o.begin(&edriv1.StartRun{Id: fmt.Sprint("o-", len(o.d.tasks)), Type: "order"})
		o.settle()
	}
	var counts []int
	for _, s := range workers {
		counts = append(counts, strings.Count(o.told(s), "assign"))
	}
	return fmt.Sprint(counts)
}

// joinWith is join for a worker that has told how many steps it runs at a time.
func (o *office) joinWith(name string, slots int) *Session {
	o.Helper()
	s := o.join(name, 99)
	s.Loaded(run.Load{Slots: slots})
	return s
}

func TestRunsGoToFreeSlotsFirst(t *testing.T) {
	t.Parallel()
	o := setupOffice(t)
	a, b := o.joinWith("a", 1), o.joinWith("b", 4)
	equal(t, "of as many runs as slots", o.startSome(5, a, b), "[1 4]")
	// Nothing waits for a slot here: code that answers signals needs none.
	equal(t, "of ten more", o.startSome(10, a, b), "[2 8]")
	// They were runs that need no step, but for one; the runs that a has got since count.
	a.Loaded(run.Load{Slots: 1, Steps: 1, Assigned: 3})
	b.Loaded(run.Load{Slots: 4, Assigned: 11})
	equal(t, "of three more", o.startSome(3, a, b), "[0 3]")
	a.Loaded(run.Load{Slots: 1, Assigned: 3})
	b.Loaded(run.Load{Slots: 4, Steps: 4, Assigned: 15})
	equal(t, "of one more", o.startSome(1, a, b), "[1 0]")
	// Without credits there is nothing, whatever is free.
	a.credits, b.credits = 0, 1
	equal(t, "of two more", o.startSome(2, a, b), "[0 1]")
	// A worker that does not tell its slots has room, as far as is known.
	c := o.join("c", 2)
	equal(t, "of one more, and what waited", o.startSome(1, a, b, c), "[0 0 2]")
}

// A worker of before tells nothing: it gets runs in its turn, and nothing that waits elsewhere.
// One that has had nothing to tell of yet has room for a run.
func TestRunsOfWorkersWhoseSlotsAreNotKnown(t *testing.T) {
	t.Parallel()
	o := setupOffice(t)
	a, b := o.join("a", 99), o.joinWith("b", 4)
	equal(t, "in turn", o.startSome(6, a, b), "[3 3]")
	b.Loaded(run.Load{Slots: 4, Steps: 9, Assigned: 3})
	o.pass(tick)
	equal(t, "asked back for a", o.told(a)+o.told(b), "")
	o.join("c", 99)
	o.pass(tick)
	equal(t, "asked back for an idle one", o.told(a)+o.told(b), "give back 2")
}

// Runs that wait for a slot go to a worker that gets free ones, half of them at a time.
func TestRunsThatWaitForASlotAreAskedBack(t *testing.T) {
	t.Parallel()
	o := setupOffice(t)
	a := o.joinWith("a", 1)
	equal(t, "alone", o.startSome(9, a), "[9]")
	o.pass(tick)
	equal(t, "while nobody else is there", o.told(a), "")
	b := o.joinWith("b", 2)
	o.pass(tick)
	equal(t, "with another", o.told(a), "give back 4")
	for i := range 4 {
		a.Release(o.run(fmt.Sprint("o-", i+1)).Number)
	}
	a.Loaded(run.Load{Slots: 1, Steps: 5, Assigned: 9})
	equal(t, "the other", strings.Count(o.told(b), "assign"), 4)
	o.pass(tick)
	equal(t, "when both are full", o.told(a)+o.told(b), "")
	b.Loaded(run.Load{Slots: 2, Assigned: 4})
	b.credits = 1
	o.pass(tick)
	equal(t, "with one credit", o.told(a), "give back 1")
	a.Loaded(run.Load{Slots: 1, Steps: 1, Assigned: 9})
	o.pass(tick)
	equal(t, "when nothing waits", o.told(a)+o.told(b), "")
}
