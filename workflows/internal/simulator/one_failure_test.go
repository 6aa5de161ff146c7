package simulator

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
)

// The times of a scenario with one failure.
const (
	eventAt = 30 * time.Hour
	retryAt = 100 * time.Hour
	crashAt = 120 * time.Hour
	alarmAt = 150 * time.Hour
)

// drawOneFailure draws a program in which one step fails the order, while other branches and children work.
func drawOneFailure(seed uint64) scenario {
	g := newGenerator(seed, time.Minute)
	g.leaves = []kind{charge, charge, sleep, request, spawn, note}
	if !g.oneIn(3) {
		g.leaves = append(g.leaves, wire, book)
	}
	root := g.branches(0, true)
	root.parts = append(root.parts, g.part(charge))
	step := oneOf(g, where(root.find(charge, book), func(p *part) bool {
		return !slices.ContainsFunc(root.find(spawn), func(s *part) bool { return s.parts[0] == p })
	})...)
	step.fault = answerLost
	return g.scenario(g.part(order, root))
}

// branches draws a join. Only parts that begin with the order look at the clock, since a failure delays the others.
func (g *generator) branches(depth int, beginsWithOrder bool) *part {
	join := g.part(oneOf(g, joinEnd, joinEnd, joinWait, joinCancel))
	for range 1 + g.IntN(3) {
		branch := g.part(series)
		join.parts = append(join.parts, branch)
		for i := range 1 + g.IntN(3) {
			kinds, early := slices.Clone(g.leaves), i == 0 && beginsWithOrder
			if early {
				kinds = append(kinds, await, await, await)
			}
			if early && depth == 0 && !join.is(joinWait) {
				kinds = append(kinds, alarm, alarm)
			}
			if depth < 2 {
				kinds = append(kinds, child, child, child)
			}
			p := g.branchPart(oneOf(g, kinds...), depth, early)
			branch.parts = append(branch.parts, p)
			if p.is(alarm) {
				break
			}
		}
	}
	return join
}

func (g *generator) branchPart(k kind, depth int, early bool) *part {
	p := g.part(k)
	switch k {
	case child:
		p.parts = []*part{g.branches(depth+1, early)}
		p.onClose = oneOf(g, workflows.CloseTerminate, workflows.CloseAbandon)
	case book: // in a child that compensates all its work, and so may start again
		p = g.part(child, p, g.part(sleep), g.part(book))
	case spawn:
		p.parts = []*part{g.part(charge)}
	case await:
		p.takes = eventAt + oneOf(g, -20*time.Hour, 20*time.Hour)
	case alarm:
		p.takes = alarmAt
	}
	if p.is(child) {
		p.reuse = workflows.ReuseNever
	}
	return p
}

// playOneFailure checks invariant 7. It compares a retried order with a twin whose step only takes long.
func playOneFailure(t *testing.T, s scenario) *report {
	if slices.ContainsFunc(s.program.find(book), func(p *part) bool { return !p.parent.is(child) }) {
		return new(report) // shrinking has moved a compensation to a run that cannot start again
	}
	twin := s.clone()
	for _, p := range twin.program.walk() {
		if p.fault != "" {
			p.fault = slowAnswer
		}
	}
	var want string
	if r := inWorld(t, twin, func(w *world) { want = w.playOutage() }); len(r.breaches) > 0 {
		return r
	}
	return inWorld(t, s, func(w *world) {
		if got := w.playOutage(); got != want {
			w.breach(endsOtherwise, w.program, "\ngot  %s\nwant %s", got, want)
		}
	})
}

// playOutage retries the order if it fails, and returns its result and the books.
func (w *world) playOutage() string {
	order := w.program.parts[0]
	w.pass(eventAt)
	w.cluster.Append("payments", event.Event{Type: "paid", Source: "/shop"})
	w.do(act{verb: endOutage, after: retryAt - eventAt})
	if r := w.lastRun(order); r.is(workflows.Failed) {
		w.log("retry %v", r)
		ask := engine.Retry{Run: r.ID, Number: r.Number}
		if len(order.find(book)) > 0 {
			ask.Accept = workflows.RiskRepeat
		}
		w.decideWires(&ask)
		for _, each := range w.runs {
			ask.Repeat = append(ask.Repeat, w.possibleCleanups(each)...)
		}
		if err := w.executeRetry(ask); err != nil {
			w.breach(notRetried, order, "%v", err)
		}
	}
	w.do(act{verb: crash, after: crashAt - retryAt}) // so that the retry is replayed
	w.pass(alarmAt - crashAt + time.Hour)
	r := w.lastRun(order)
	if !r.is(workflows.Completed) {
		w.breach(endsOtherwise, order, "%v is %s", r, r.Status)
	}
	return fmt.Sprint(string(r.details.Result), w.bank.balances)
}

// possibleCleanups names the steps that began after a failure, and completed while the run stopped its branches. In a
// history, such a step looks like a refund in a finally block, so a retry rightly asks about it.
func (w *world) possibleCleanups(r *seenRun) (names []string) {
	isFinal := func(e event.Recorded) bool { return !bytes.Contains(e.Data, []byte(`"retry_in"`)) }
	failures := where(r.events(workflows.KindStepFailed, workflows.KindChildFailed), isFinal)
	stopping := false
	for _, e := range r.events(workflows.KindVersionMarked, workflows.KindStepCompleted) {
		var data struct {
			Name, Change string
			Started      time.Time
		}
		w.must(json.Unmarshal(e.Data, &data))
		if stopping && len(failures) > 0 && !data.Started.Before(failures[0].Time) {
			names = append(names, data.Name)
		}
		stopping = stopping || data.Change == replayrules.ChangeCleanup
	}
	return names
}
