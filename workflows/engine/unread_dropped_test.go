package engine

import (
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/unread"
)

func TestASignalThatNoRunWillReadIsReported(t *testing.T) {
	t.Parallel()
	terminate := func(o *office) {
		o.Must(&edriv1.Op{Op: &edriv1.Op_TerminateRun{TerminateRun: &edriv1.TerminateRun{Id: "o-1"}}})
	}
	reset := func(o *office) {
		if r := o.resetTo(&edriv1.ResetRun{Id: "o-1", Revision: 1}); r.Error != nil {
			o.Fatalf("reset: %v", r.Error)
		}
	}
	completeLeaving := func(unread uint64) func(*office) {
		return func(o *office) {
			o.Must(advanceRunOp(&edriv1.AdvanceRun{
				Id: "o-1", Advance: 1, Nonce: 1, Unreceived: unread, Unread: []*edriv1.UnreadSignals{{Name: "edit", Count: unread}},
				Records: []*edriv1.RunRecord{entryRecord(1), entryRecord(2), entryRecord(3), completeRecord("1")},
			}))
		}
	}
	const level = feature.DroppedSignals
	for name, c := range map[string]struct {
		level   uint32
		input   string
		end     func(*office)
		dropped uint64
	}{
		"terminated":                {level, "0", terminate, 2},
		"terminated at a low level": {level - 1, "0", terminate, 0},
		"reset":                     {level, "0", reset, 0},
		"reads nothing":             {level, "0", completeLeaving(3), 1},
		"reads the first signal":    {level, "0", completeLeaving(2), 0},
		"has the signal as input":   {level, "1", completeLeaving(3), 0},
	} {
		t.Run(name, func(t *testing.T) {
			o := setupOfficeAt(t, c.level)
			start := &edriv1.StartRun{
				Id: "o-1", Type: "order", Input: c.input, Conflict: edriv1.StartRun_USE,
				Signal: &edriv1.RunSignal{Name: "edit", Input: "1"}, PassSignal: true,
			}
			number := o.begin(start)
			o.begin(start)
			o.Must(signalRunOp("o-1", "edit", "2")) // a plain signal is never reported
			c.end(o)
			var dropped uint64
			for _, u := range rows.UnfinishedWork(o.detailsOf(number).Unfinished).Only(unfinished.SignalDropped) {
				dropped += u.Count
			}
			equal(t, "dropped signals", dropped, c.dropped)
			equal(t, "the run is unresolved", len(o.unresolved().Counts) > 0, c.dropped > 0)
		})
	}
}

func (c *census) unreadSignals(r *rows.Run) {
	key := rows.NumberKey(rows.KindUnread, r.Number)
	u, err := unread.Parse(c.rows[string(key)], nil)
	if err != nil || len(u.Names) == 0 {
		return
	}
	c.need(key)
	for _, n := range u.Names {
		prefix, found := unread.KeptPrefix(u.List, n.Name), uint64(0)
		for key := range c.rows {
			if string(rows.TextKey(rows.KindKeptStart, prefix, 0)) <= key && key < string(rows.TextEnd(rows.KindKeptStart, prefix)) {
				c.need([]byte(key))
				found++
			}
		}
		equal(c, "kept starts of "+r.Name(), found, n.Kept)
	}
}

func TestAPlainStartDoesNotStrandTheSignalsOfAFailedRun(t *testing.T) {
	t.Parallel()
	const level = feature.DroppedSignals
	for name, c := range map[string]struct {
		level            uint32
		start            *edriv1.StartRun
		passed, isListed bool
	}{
		"repeats the run":  {level, &edriv1.StartRun{Type: "order", Reuse: edriv1.StartRun_IF_FAILED}, true, false},
		"at a low level":   {level - 1, &edriv1.StartRun{Type: "order", Reuse: edriv1.StartRun_IF_FAILED}, false, false},
		"another workflow": {level, &edriv1.StartRun{Type: "other", Reuse: edriv1.StartRun_IF_FAILED}, false, true},
		"unrelated run":    {level, &edriv1.StartRun{Type: "order"}, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			o := setupOfficeAt(t, c.level)
			o.define("other", 1)
			o.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
			o.begin(&edriv1.StartRun{
				Id: "o-1", Type: "order", Conflict: edriv1.StartRun_USE, Signal: &edriv1.RunSignal{Name: "edit"}, PassSignal: true,
			})
			o.Must(advanceRunOp(&edriv1.AdvanceRun{
				Id: "o-1", Advance: 1, Nonce: 1, Unreceived: 1, Unread: []*edriv1.UnreadSignals{{Name: "edit", Count: 1}},
				Records: []*edriv1.RunRecord{entryRecord(1), failedRecord("down", "no bank")},
			}))
			equal(t, "unresolved workflows", len(o.unresolved().Counts), 1)
			c.start.Id = "o-1"
			o.begin(c.start)
			equal(t, "the failed run is listed", len(o.unresolved().Counts) > 0, c.isListed)
			equal(t, "the new run has the signal", len(o.inbox("o-1")) > 0, c.passed)
		})
	}
}

func TestTheUnreadSignalOfAStartIsPassedOnOrListed(t *testing.T) {
	t.Parallel()
	const level = feature.SignalsOfStarts
	for name, c := range map[string]struct {
		level          uint32
		start          *edriv1.StartRun
		end            edriv1.RunStatus
		passed, listed bool
	}{
		"completed":            {level, &edriv1.StartRun{}, edriv1.RunStatus_COMPLETED, true, false},
		"at a low level":       {level - 1, &edriv1.StartRun{}, edriv1.RunStatus_COMPLETED, false, false},
		"canceled":             {level, &edriv1.StartRun{}, edriv1.RunStatus_CANCELED, false, true},
		"canceled, but passed": {level, &edriv1.StartRun{PassSignal: true}, edriv1.RunStatus_CANCELED, true, false},
		"a chosen cause":       {level, &edriv1.StartRun{Cause: "invoice-7"}, edriv1.RunStatus_COMPLETED, false, true},
		"a handler's cause":    {level, &edriv1.StartRun{Cause: "key/id/o-1"}, edriv1.RunStatus_COMPLETED, true, false},
		"a single use":         {level, &edriv1.StartRun{Reuse: edriv1.StartRun_NEVER}, edriv1.RunStatus_COMPLETED, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			o := setupOfficeAt(t, c.level)
			number := o.begin(&edriv1.StartRun{Id: "o-1", Type: "order"})
			c.start.Id, c.start.Type = "o-1", "order"
			c.start.Conflict, c.start.Signal = edriv1.StartRun_USE, &edriv1.RunSignal{Name: "edit", Input: "1"}
			o.begin(c.start)
			end := completeRecord("1")
			if c.end == edriv1.RunStatus_CANCELED {
				end = failedRecord(run.ErrorCanceled, "canceled")
				end.Kind, end.GetEnd().Status = run.KindCanceled, c.end
			}
			o.Must(advanceRunOp(&edriv1.AdvanceRun{
				Id: "o-1", Advance: 1, Nonce: 1, Unreceived: 1, Unread: []*edriv1.UnreadSignals{{Name: "edit", Count: 1}},
				Records: []*edriv1.RunRecord{entryRecord(1), end},
			}))
			equal(t, "a new run has the signal", o.run("o-1").Number != number && o.inbox("o-1") != "", c.passed)
			equal(t, "the signal is listed", len(rows.UnfinishedWork(o.detailsOf(number).Unfinished).Only(unfinished.SignalDropped)) > 0, c.listed)
		})
	}
}

func TestAStartDoesNotUseARunThatIsBeingCanceled(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint32]string{feature.LastingRuns: "exists", feature.LastingRuns - 1: ""} {
		o := setupOfficeAt(t, level)
		start := &edriv1.StartRun{Id: "o-1", Type: "order", Conflict: edriv1.StartRun_USE}
		o.begin(start)
		o.mustStep("o-1", timerRecord(1, time.Hour))
		o.Must(&edriv1.Op{Op: &edriv1.Op_CancelRun{CancelRun: &edriv1.CancelRun{Id: "o-1"}}})
		equal(t, "a plain start", o.Code(startRunOp(start)), want)
		start.Signal, start.PassSignal = &edriv1.RunSignal{Name: "edit"}, true
		o.begin(start)
	}
}
