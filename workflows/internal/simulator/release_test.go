package simulator

import (
	"bytes"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// forecast is what 'edri workflow check' says about a run before the release.
type forecast int

const (
	goesOn forecast = iota + 1
	pausesAtOnce
	unsure // the input of a finished call has changed
)

// edited returns the part with the edit. Shrinking may have removed it.
func (w *world) edited() *part {
	p, _ := choose(0, where(w.program.walk(), func(p *part) bool { return p.edit != "" }))
	return p
}

// approach lets the runs go on until one has come to the edit.
func (w *world) approach(act) error {
	for round := 0; round < 30 && w.edited() != nil && !w.facts.has(fact{kind: passedOld}); round++ {
		if round%2 == 1 {
			w.must(w.feed(act{target: round / 2, variant: round * 397}))
		}
		w.pass(time.Second)
	}
	return nil
}

// release deploys the code with the edit. Sometimes the person answers its questions first.
func (w *world) release(a act) error {
	if w.edited() == nil {
		return errNoTarget
	}
	w.log("release: %s is %s", w.edited().label, w.edited().edit)
	w.judgeReplays()
	if a.variant%4 == 0 {
		w.answer()
	}
	w.switchCode(true)
	return nil
}

func (w *world) switchCode(released bool) {
	w.stopWorker()
	w.code.released, w.code.finished = released, w.finishedCalls()
	if released {
		w.releasedAt = time.Now()
		w.forecast()
	}
	w.startWorker()
}

func (w *world) forecast() {
	c := w.code
	c.facts, c.finished = new(facts), nil
	w.forecasts = map[uint64]forecast{}
	for _, r := range where(w.runs, isRunning) {
		err := workflows.Check(c.define(w.retention), r.history)
		w.log("  the check of %v: %v", r, err)
		switch d, _ := errors.AsType[*workflows.Divergence](err); {
		case err == nil:
			w.forecasts[r.Number] = goesOn
		case d != nil && d.Input == workflows.InputChanged:
			w.forecasts[r.Number] = unsure
		default:
			w.forecasts[r.Number] = pausesAtOnce
		}
	}
}

// finishedCalls returns the steps, requests and waits for events whose results are in a history.
func (w *world) finishedCalls() []*part {
	return where(w.program.walk()[1:], func(p *part) bool {
		r := w.lastRun(p.flow())
		isAnswer := func(e event.Recorded) bool { return bytes.Contains(e.Data, []byte(strconv.Quote(p.label))) }
		return r != nil && (r.hasResult(p) || slices.ContainsFunc(r.events(workflows.KindEvent, workflows.KindResponse), isAnswer))
	})
}

// excuseFinishedCall excuses a part that has got the result of another call, if that call had finished before the
// deploy. A replay takes this for a changed input or match.
func (c *code) excuseFinishedCall(p *part, got string) {
	if other := c.parts[got]; other != p && slices.Contains(c.finished, other) {
		const why = "a changed input or match of a finished call"
		c.bank.report.excuse(why, []*part{p}, notBooked, refundedTwice, wrongApproval)
		c.bank.report.excuse(why, []*part{other}, bookedTwice, refundOwed)
	}
}

func (r *seenRun) hasDiverged() bool { return isRunning(r) && r.Paused && r.details.Fault != "" }

// judgeForecasts checks that the released code pauses only the runs whose check has failed.
func (w *world) judgeForecasts() {
	for _, r := range where(w.runs, (*seenRun).hasDiverged) {
		if f := w.forecasts[r.Number]; f != pausesAtOnce && f != unsure {
			w.breach(notForecast, r.flow, "%v: %s", r, r.details.Fault)
		}
	}
}

// judgeRelease checks invariant 9.
func (w *world) judgeRelease() {
	if w.code.released {
		w.judgeForecasts()
	}
	w.judgeMended()
	old := w.facts.like(fact{kind: passedOld})
	if len(old) > 0 && w.releasedAt.Sub(old[0].at) > recordedWithin && w.facts.has(fact{kind: passedNew}) {
		w.breach(pastChanged, old[0].work, "the run has passed it at %v", old[0].at.Sub(w.began))
	}
}
