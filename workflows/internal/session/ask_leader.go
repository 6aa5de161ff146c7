package session

import "github.com/edri-io/edri/internal/format/run"

// Runs that follow replayrules.AllInputs have this guarantee: when the workflow's code gets a step's result, it
// also sees every signal that was acknowledged before the step returned. Such a signal may still be on its way from
// the leader to the worker.
//
// Most runs get no signals, so the worker assumes that there is none. If that is wrong, the cluster refuses the
// worker's next commit (Advance.Strict). Once a run has had a signal or an update, the worker asks the leader
// first. That costs a message, but avoids a replay.
//
// The cluster always checks for missed signals when a commit ends the run. If such a commit is refused, the leader
// holds back new signals while the workflow's code handles the missed signals. So a steady flow of signals cannot
// prevent a run from ending.

// asksFirst makes sure that the workflow's code sees earlier signals before it gets a step's result. If the worker
// may have missed such an input, asksFirst asks the leader for new inputs and returns true.
func (r *heldRun) asksFirst() bool {
	if !r.driver.IsUnsure() || !r.missedSignal && !r.driver.Machine().Status().HadMessages {
		return false
	}
	r.ask()
	return true
}

// ask asks the leader for all new inputs of the run, such as signals. The workflow's code gets no input until the
// leader answers.
func (r *heldRun) ask() {
	r.asking = true
	_, r.asked = r.driver.Queued()
	r.session.send(run.Reply{Ask: &run.Ask{Number: r.run.Number}})
}

// mayBeTruncated reports whether the leader may have sent only some of a newly assigned run's waiting inputs,
// because they are so many or so large.
func mayBeTruncated(entries []run.Entry) bool {
	bytes := 0
	for i := range entries {
		bytes += len(entries[i].Data)
	}
	return len(entries) >= 1000 || bytes >= 512<<10
}

// answered is called when the leader has answered the request for new inputs (heldRun.ask). The worker now has all
// inputs that had arrived for the run before that request.
func (r *heldRun) answered() {
	if r.asking {
		r.asking = false
		r.driver.Confirm(r.asked)
	}
}

// askAndRedo discards the run's uncommitted progress, and asks the leader for new inputs such as signals. After a
// replay, the workflow's code gets the same inputs again, with the new inputs before the step results.
func (r *heldRun) askAndRedo() {
	r.driver.RedoEntriesFirst()
	r.clearAdvance()
	r.missedSignal = true
	r.ask()
}

// resendToNewLeader is called when the worker has reconnected. It resends the request for new inputs and
// the run's pending commit, if the previous leader has not answered them.
func (r *heldRun) resendToNewLeader() {
	if r.asking {
		r.ask()
	}
	if r.sent != nil && r.sent.Sure {
		again := *r.sent
		again.Strict = true // the old leader's answer no longer counts, so check for missed signals
		r.sent = &again
	}
	r.resend()
}
