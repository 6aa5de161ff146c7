package engine

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// setupOutage has the run "o-1" with a timer of a minute and a wait, and then does the acts while no worker runs.
func setupOutage(t *testing.T, level uint32, acts string) *lookbackScene {
	t.Helper()
	o := &lookbackScene{office: setupOfficeAt(t, level)}
	o.begin(&edriv1.StartRun{Id: "o-1", Type: "order", Timeout: int64(time.Hour)})
	first := o.advance("o-1", timerRecord(1, time.Minute), byFields(2, "mine"))
	first.Rules, first.GracePeriod = replayrules.Defaults07, int64(time.Hour)
	o.Must(advanceRunOp(first))
	for act := range strings.FieldsSeq(acts) {
		o.act(act)
		o.check1(t)
	}
	return o
}

// pending returns the inputs of "o-1" that a worker would get.
func (o *lookbackScene) pending(t *testing.T) []run.Entry {
	t.Helper()
	r := o.run("o-1")
	v := o.View()
	defer v.Close()
	entries, err := rows.EntriesOf(v, r.Number, r.Entry+1)
	equal(t, "error", err, nil)
	return entries
}

// namesOf returns the id of each event, and the first word of the kind of each other input.
func namesOf(entries []run.Entry) string {
	var names []string
	for _, e := range entries {
		name, _, _ := strings.Cut(e.Kind, ".")
		if e.Kind == run.KindEvent {
			name = jsonread.TextIn(jsonread.Member(e.Data, "event").Raw, "id")
		}
		names = append(names, name)
	}
	return strings.Join(names, " ")
}

// workOff plays a worker until "o-1" has no more inputs, and returns their names. If the code loops, it answers each event
// before the timer with a wait for the next one.
func (o *lookbackScene) workOff(t *testing.T, loops bool) string {
	t.Helper()
	var got []run.Entry
	for {
		o.catchUp(t)
		entries := o.pending(t)
		if len(entries) == 0 {
			return namesOf(got)
		}
		var consumed, waits []*edriv1.RunRecord
		for _, e := range entries {
			consumed = append(consumed, entryRecord(e.Number))
			loops = loops && e.Kind != run.KindTimerFired
			if loops && e.Kind == run.KindEvent {
				waits = append(waits, waitAfter(&e))
			}
		}
		o.mustStep("o-1", append(consumed, waits...)...)
		o.check1(t)
		got = append(got, entries...)
	}
}

func waitAfter(e *run.Entry) *edriv1.RunRecord {
	next := byFields(jsonread.NumberOf(e.Data, "seq")+1, "mine")
	next.GetAwaitEvent().After = jsonread.NumberOf(e.Data, "position")
	return next
}

func TestWaitsThatShareATimerGetAllEarlierEvents(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		level      uint32
		acts, want string
	}{
		"in time":               {feature.Newest, "a b other c ring", "a b c timer"},
		"later event":           {feature.Newest, "a b ring c", "a b timer c"},
		"no event in time":      {feature.Newest, "ring a b", "timer a"},
		"signals":               {feature.Newest, "a signal b ring signal", "a signal b timer signal"},
		"new leader":            {feature.Newest, "a b ring elect c", "a b timer c"},
		"wait before upgrade":   {feature.Floor, "upgrade a b ring", "a b timer"},
		"entries of old levels": {feature.Floor, "a b ring", "a timer b"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			equal(t, "inputs", setupOutage(t, test.level, test.acts).workOff(t, true), test.want)
		})
	}
}

// A worker begins no step for an event if it gets a cancel together with that event.
func TestACancelIsNeverHeld(t *testing.T) {
	t.Parallel()
	for _, acts := range []string{"a ring cancel", "a ring hour"} {
		equal(t, acts, namesOf(setupOutage(t, feature.Newest, acts).pending(t)), "a timer cancel")
	}
}

func TestAStepsResultDoesNotOvertakeAHeldSignal(t *testing.T) {
	t.Parallel()
	o := setupOutage(t, feature.Newest, "a ring signal")
	strict := o.advance("o-1", entryRecord(1))
	strict.Strict = true
	equal(t, "a strict commit", o.Code(advanceRunOp(strict)), "check_failed")
	o.settle()
	equal(t, "inputs after the refusal", namesOf(o.pending(t)), "a timer signal")

	o = setupOutage(t, feature.Newest, "a ring signal")
	worker := o.join("worker", 1)
	o.told(worker)
	worker.Ask(o.run("o-1").Number)
	o.settle()
	if told := o.told(worker); !strings.Contains(told, "signal.received], all of") {
		t.Errorf("the worker that asks is told %q", told)
	}
}

func TestEachTimerHasItsOwnPlaceAmongTheEvents(t *testing.T) {
	t.Parallel()
	o := setupOutage(t, feature.Newest, "")
	o.mustStep("o-1", timerRecord(100, 2*time.Minute), byFields(200, "second"))
	for _, act := range []string{"a", "b", "ring", "second", "ring"} {
		if act == "second" {
			o.Must(payment(act, act))
		} else {
			o.act(act)
		}
	}
	equal(t, "inputs", o.workOff(t, true), "a b timer second timer")
}

func TestAStepAfterAnEventHoldsNoTimer(t *testing.T) {
	t.Parallel()
	o := setupOutage(t, feature.Newest, "a b ring")
	busy := o.advance("o-1", entryRecord(1))
	busy.Busy, busy.Records[0].CallIds = true, ids.NameWord("count vote")
	o.Must(advanceRunOp(busy))
	equal(t, "inputs", namesOf(o.pending(t)), "timer")
}

func TestATimerWaitsForAllCommitsOfACall(t *testing.T) {
	t.Parallel()
	o := setupOutage(t, feature.Newest, "a b ring")
	next := waitAfter(&o.pending(t)[0])
	part := o.advance("o-1", entryRecord(1))
	part.Busy, part.Records[0].CallIds = true, ids.MoreFollows
	o.Must(advanceRunOp(part))
	o.check1(t)
	o.mustStep("o-1", next)
	equal(t, "inputs", o.workOff(t, true), "b timer")
}

func TestARunSeesAHeldSignalBeforeItEnds(t *testing.T) {
	t.Parallel()
	o := setupOutage(t, feature.Newest, "a ring signal")
	end := completeRecord("1")
	end.GetEnd().Insist = true
	strict := o.advance("o-1", entryRecord(1), end)
	strict.Strict = true
	equal(t, "the end", o.Code(advanceRunOp(strict)), "check_failed")
	o.settle()
	equal(t, "inputs", namesOf(o.pending(t)), "a timer signal")
	o.check1(t)
}

func TestAHeldSignalOutlivesItsRun(t *testing.T) {
	t.Parallel()
	next := continuesRecord()
	next.GetEnd().Insist = true
	o := setupOutage(t, feature.Newest, "a ring signal")
	o.mustStep("o-1", entryRecord(1), next)
	equal(t, "inputs after continue-as-new", namesOf(o.pending(t)), "signal")
	o.check1(t)

	o = setupOutage(t, feature.Newest, "a ring signal")
	o.Must(terminateRun("o-1", ""))
	equal(t, "the history after a termination", o.history("o-1", 0), "started timer.set event.awaited terminated unhandled")
	o.check1(t)

	o = setupOutage(t, feature.Newest, "a ring signal")
	o.Must(resetRunOp(&edriv1.ResetRun{Id: "o-1", Revision: 1, Through: 3}))
	equal(t, "inputs after a reset", namesOf(o.pending(t)), "signal")
	o.check1(t)
}

func TestAHeldSignalOfAStartPassesToTheNextRun(t *testing.T) {
	t.Parallel()
	o := setupOutage(t, feature.Newest, "a ring")
	first := o.begin(&edriv1.StartRun{Id: "o-1", Type: "order", Conflict: edriv1.StartRun_USE, Signal: &edriv1.RunSignal{Name: "go"}})
	o.mustStep("o-1", entryRecord(1))
	end := completeRecord("1")
	end.GetEnd().Insist = true
	o.mustStep("o-1", end)
	equal(t, "whether a new run has begun", o.run("o-1").Number > first, true)
}

func TestAQueryWaitsForAHeldSignal(t *testing.T) {
	t.Parallel()
	ended, end := context.WithCancel(t.Context())
	end() // so a query that would wait fails at once
	o := setupOutage(t, feature.Newest, "a b ring")
	target := rows.Target{ID: []byte("o-1")}
	equal(t, "without a signal", o.d.awaitHeldMail(ended, target), nil)
	o.act("signal")
	equal(t, "with a held signal", o.d.awaitHeldMail(ended, target), context.Canceled)
	equal(t, "inputs", o.workOff(t, true), "a b timer signal")
	equal(t, "after the run has caught up", o.d.awaitHeldMail(ended, target), nil)
}
