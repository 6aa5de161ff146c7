package session

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// resend sends the run's pending commit to the leader, if there is one. It is safe to repeat, because the
// cluster detects duplicates by Advance.Nonce.
func (r *heldRun) resend() {
	if r.sent == nil || r.withheld {
		return
	}
	r.updateLoad()
	r.session.send(run.Reply{Advance: r.sent})
}

// advanced handles the leader's answer to a commit of the run's progress.
func (r *heldRun) advanced(a *run.Advanced) {
	if r.sent == nil || a.Advance != r.sent.Advance {
		return // a second answer to a commit that was resent
	}
	if a.Err != nil {
		r.refused(a.Err)
		return
	}
	r.session.stats.advances.Add(1)
	sent := r.sent
	r.driver.Committed(sent)
	r.clearAdvance()
	r.run.Advance, r.replayDue = sent.Advance, r.session.alwaysReplays
	r.committed.Store(sent.Advance)
	r.extend(sent, a.Revision)
	for _, record := range sent.Records {
		if record.Entry > 0 {
			r.run.Entry = record.Entry
		}
		if await, ok := record.Do.(run.AwaitEvent); ok && await.Filter != nil {
			for _, warning := range await.Filter.Warnings() {
				r.session.cfg.Log.Warn(warnings.DoubtfulWait, "run may wait for an event that never comes", "run", r.run.ID, "workflow", r.run.Type, "type", await.Type, "warning", warning)
			}
		}
	}
	if sent.Block != nil {
		r.logBlock(sent.Block)
	}
	if r.trace != nil && (sent.Block != nil || machine.EndOf(sent) != nil) {
		r.endPeriod(sent)
	}
	m := r.driver.Machine()
	if m == nil {
		return // BlockInstead has discarded the state of the run's code
	}
	switch {
	case machine.EndOf(sent) != nil:
		r.drop()
	case sent.Block != nil && m.Status().Fault != nil:
		r.release("the code cannot go on")
	}
}

func (r *heldRun) logBlock(b *run.Block) {
	if m := r.driver.Machine(); m != nil && m.Status().Fault != nil {
		if d := m.Status().Fault.Divergence(); d != nil && run.Question(d) != nil {
			// The worker does not know whether the cluster had an answer.
			r.session.cfg.Log.Logger.Warn("the code has changed an unfinished call, so the run is paused unless an answer covers the change",
				"run", r.run.ID, "workflow", r.run.Type, "recorded", d.Recorded, "asked", d.Asked, "remedy", d.Remedy)
			return
		}
	}
	r.session.stats.blocked.Add(1)
	reason := b.Reason
	if reason == machine.ReasonPanic && r.def.Worker != nil {
		reason = "exception" // only Go has panics
	}
	r.session.cfg.Log.Logger.Error("run is blocked", "run", r.run.ID, "workflow", r.run.Type, "reason", reason, "details", string(b.Details))
}

// clearAdvance forgets the run's pending commit, whether the commit has succeeded or not.
func (r *heldRun) clearAdvance() {
	r.sent = nil
	r.pauses.Reset()
}

// extend updates the worker's copy of the history's last revision, after a commit has added records.
func (r *heldRun) extend(a *run.Advance, end event.Revision) {
	if len(r.run.History) == 0 {
		r.run.History = []run.Range{{From: 1, To: 1}}
	}
	last := &r.run.History[len(r.run.History)-1]
	if end > 0 {
		last.To = end
		return
	}
	for i := range a.Records {
		if a.Records[i].Reject == nil {
			last.To++
		}
	}
}

// refused handles the error with which the leader has answered a commit of the run's progress.
func (r *heldRun) refused(err *event.Error) {
	// Find out whether the cluster has refused the run's own records, or only the step's effects.
	own := r.sent.Effects.Len() == 0 || err.Stream == run.HistoryStream(r.run.ID)
	switch code := err.Code; {
	case code == event.CodeOverloaded && err.Stream == run.HistoryStream(r.run.ID) && r.driver.Machine() != nil:
		r.askAndRedo() // a person has given the step another result
	case code == event.CodeOutcomeUnknown, code == event.CodeUnavailable, code == event.CodeNotLeader,
		code == event.CodeOverloaded, code == event.CodeDeadlineExceeded, code == event.CodeNoSpace:
		r.later(timing.Jitter(r.pauses.Next()), r.resend)
	case (code == event.CodeRunEnded || code == event.CodeNotFound) && own:
		r.session.cfg.Log.Logger.Info("run has ended without its code", "run", r.run.ID)
		r.release("it has ended")
	case code == event.CodeRevisionConflict && own:
		r.session.cfg.Log.Logger.Info("run is another worker's", "run", r.run.ID)
		r.release("another worker's advance came first") // release it, because that worker may be gone by now
	case code == event.CodeCheckFailed && own && r.sent.Strict:
		r.askAndRedo()
	case code == event.CodeCheckFailed && r.driver.CanRedoEnd():
		r.redoWithUnreadEntries()
	case !own:
		r.driver.RedoWithoutEffects(err)
		r.clearAdvance()
	case r.sent.Block != nil && len(r.sent.Records) == 0:
		r.session.cfg.Log.Logger.Error("run cannot be blocked", "run", r.run.ID, "error", err)
		r.later(longestRetry, r.resend)
	default:
		r.clearAdvance()
		r.sent = r.driver.BlockInstead(err)
		r.resend()
	}
}

// redoWithUnreadEntries is called if the cluster has refused to end a run, because unread inputs, such as signals,
// are waiting. The run is replayed when these inputs have come.
func (r *heldRun) redoWithUnreadEntries() {
	r.driver.RedoEnd()
	r.clearAdvance()
	if entries, _ := r.driver.Queued(); entries == 0 {
		r.waiting = true
		r.later(awaitEntries, func() { r.waiting = false })
	}
}
