package machine

import (
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/effecterr"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/managers"
)

// Committed is called when the cluster has accepted the last commit.
func (d *Driver) Committed(a *run.Advance) {
	d.forgetBatch()
	d.batch, d.insist = nil, false
	d.caughtOversize, d.panicTrial = false, deferredSucceed
	d.ahead += len(a.Carry)
	d.announced = d.announced || slices.ContainsFunc(a.Records, IsStart)
	d.draining = d.draining || a.Block != nil // running steps may finish
}

// Redo closes the machine. After a replay, the workflow's code gets the uncommitted inputs no more.
func (d *Driver) Redo() { d.redo(nil, nil) }

// redo closes the machine. After a replay, the workflow's code gets the inputs in front first. The given results go
// before the other results.
func (d *Driver) redo(front []pending, results []*Result) {
	d.attempts.DropHeld()
	d.m.Close()
	d.m, d.ahead = nil, 0
	d.batch, d.insist = nil, false
	d.front = front
	if len(results) > 0 {
		d.results = append(results, d.results...)
	}
}

// RedoEntriesFirst discards the run's uncommitted progress. After a replay, the workflow's code gets the same inputs
// again, with new entries before the step results.
//
// Entries that the driver has withheld join these inputs. Otherwise it would withhold them again, and the cluster would
// refuse the same commit forever.
func (d *Driver) RedoEntriesFirst() {
	var entries []pending
	var results []*Result
	for _, p := range d.batch {
		if p.entry != nil {
			entries = append(entries, p)
		} else {
			results = append(results, p.result)
		}
	}
	if d.withheld {
		for i := range d.entries {
			entries = append(entries, pending{entry: &d.entries[i]})
		}
		d.entries = nil
	}
	d.redo(entries, results)
	d.sure = 0
}

// CanRedoEnd reports whether the workflow's code has ended, and RedoEnd was not tried yet.
func (d *Driver) CanRedoEnd() bool { return d.m != nil && d.m.outcome.end != nil && !d.insist }

// RedoEnd is called if the cluster has refused to end a run, because unread inputs, such as signals, are waiting.
// After a replay, the workflow's code gets these inputs before the step results that made it end.
func (d *Driver) RedoEnd() {
	last := 0 // index in d.batch after the last input that came from the cluster
	for i, p := range d.batch {
		if p.entry != nil {
			last = i + 1
		}
	}
	var results []*Result
	for _, p := range d.batch[last:] {
		results = append(results, p.result)
	}
	d.redo(d.batch[:last], results)
	d.insist = true
}

// RedoWithoutEffects turns a step's result into a failure, because the cluster has refused the step's effects. After a
// replay, the workflow's code gets the uncommitted inputs again.
func (d *Driver) RedoWithoutEffects(err *event.Error) {
	for _, p := range d.batch {
		if p.result != nil && p.result.hasEffects() {
			p.result.refuse(err)
		}
	}
	d.redo(d.batch, nil)
}

// BlockInstead is called if the run's progress cannot be committed. It closes the machine, and returns a commit that
// only pauses the run.
func (d *Driver) BlockInstead(err *event.Error) *run.Advance {
	d.Redo()
	d.refusedOnce, d.draining = true, true
	a := d.newAdvance()
	a.Busy = true // the code must get the inputs again after a resume
	a.Block = &run.Block{Reason: string(err.Code), Details: run.MustMarshal(run.Note{Reason: err.Message})}
	return a
}

// forgetBatch tells an SDK that it need no longer keep the step results in d.batch. They are committed, or
// the run no longer waits for them.
func (d *Driver) forgetBatch() {
	for _, p := range d.batch {
		if p.result != nil && p.result.Foreign != nil {
			d.attempts.Forget(p.result.Foreign)
		}
	}
}

// If a step's values or effects are refused permanently, the step is not retried, because each retry would repeat its
// work in vain. The run is paused if the retry policy would never return that error to the workflow's code.

// temporaryRefusals lists the message prefixes of errors with the code "invalid" that depend on the cluster's state.
// Such an error may go away later in a deploy. With released nodes, only the message identifies these errors.
var temporaryRefusals = []string{
	"event type ",                    // the event does not match a registered schema, which may change
	"attributes: workflow ",          // the workflow does not declare the search attribute yet
	"attribute ",                     // the search attribute is declared with another type
	"the commit needs feature level", // a rolling upgrade has not finished yet
	"unknown operation ",             // the leader still runs an older release
}

// isPermanentRefusal reports whether the cluster has refused effects for a permanent reason, such as an invalid name.
func isPermanentRefusal(err *event.Error) bool {
	begins := func(words string) bool { return strings.HasPrefix(err.Message, words) }
	return err.Code == event.CodeInvalid && !slices.ContainsFunc(temporaryRefusals, begins)
}

// hasNoRunToStop reports whether the cluster has refused to cancel or terminate one of the runs, because that run is
// missing or has ended. Only the message names the run.
func hasNoRunToStop(runs []managers.RunChange, err *event.Error) bool {
	return slices.ContainsFunc(runs, func(c managers.RunChange) bool {
		missing := err.Code == event.CodeNotFound && err.Message == "there is no run "+c.ID
		ended := err.Code == event.CodeRunEnded && strings.HasPrefix(err.Message, "run "+c.ID+"/")
		return (c.Cancel || c.Terminate) && (missing || ended)
	})
}

// RefusedEffects returns the error of a step whose effects cannot be committed.
func RefusedEffects(err *event.Error) *run.Error {
	message := fmt.Sprintf("the effects of the step cannot be committed: %v", err)
	return NewError(run.ErrorRefused, message, refusalDetails{err.Code, err.Message})
}

// refuse turns the result into a failure, because its effects cannot be committed.
func (r *Result) refuse(err *event.Error) {
	r.lasting = isPermanentRefusal(err) || effecterr.IsFinal(err) || hasNoRunToStop(r.Effects.Runs, err)
	r.conflicted = isDecidersConflict(r.Effects.Appends, err)
	r.Out, r.Effects = nil, managers.Effects{}
	r.Err = RefusedEffects(err)
	r.Err.Final = r.lasting || err.Code == event.CodeTooLarge // each retry would repeat the work in vain
}
