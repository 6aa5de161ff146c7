package simulator

import (
	"context"
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
)

// drawUndoable draws an order that can undo all its work, and fails in the end.
func drawUndoable(seed uint64) scenario {
	g := newGenerator(seed, time.Second)
	return g.scenario(g.part(order, g.undoable(3, false), g.part(fail)))
}

func (g *generator) undoable(depth int, inChild bool) *part {
	k := oneOf(g, series, all, race, timeout, lock, child, catch)
	switch {
	case depth == 0:
		k = oneOf(g, book, book, book, book, book, sleep, sleep, fail)
	case k == catch && inChild: // the child could succeed with branches left, which a success abandons
		k = series
	}
	p := g.part(k)
	if p.isStep() {
		p.takes = g.unit
	}
	if p.is(child) {
		p.onClose, p.adopts = workflows.CloseCancel, true
	}
	for range 2 * min(depth, 1) {
		p.parts = append(p.parts, g.undoable(depth-1, inChild || p.is(child)))
	}
	return p
}

// playCancels cancels the order at each half second of its life. Nothing excuses a booking that stays.
func playCancels(t *testing.T, s scenario) *report {
	for at := time.Duration(0); ; at += time.Second / 2 {
		tooLate := false
		r := inWorld(t, s, func(w *world) {
			order := w.program.parts[0]
			<-time.After(at) // unlike an act, the cancel races with the steps and timers of that moment
			w.log("cancel")
			tooLate = w.cluster.Cancel(order.runID, "by the customer") != nil
			ctx, stop := context.WithTimeout(w.t.Context(), time.Hour)
			defer stop()
			_, err := w.cluster.Wait(ctx, order.runID)
			w.look()
			if err == nil && !w.lastRun(order).is(workflows.Completed) {
				w.judgeUndone()
			}
			w.pass(time.Minute)
		})
		if tooLate || len(r.breaches) > 0 {
			return r
		}
	}
}

// judgeUndone checks that each step has reached the bank at most once, and has been undone.
func (w *world) judgeUndone() {
	for _, work := range w.program.find(book, lock) {
		if w.bank.balance(work) > 0 {
			w.breach(refundOwed, work, "the order has ended")
		}
		if calls := w.bank.callsWhere(func(c call) bool { return c.work == work }); len(calls) > 2 {
			w.breach(bookedTwice, work, "%d calls for one booking and its refund", len(calls))
		}
	}
}
