package simulator

import (
	"context"
	"errors"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

type verb string

const (
	start       verb = "start"
	notify      verb = "notify"
	sendUpdate  verb = "update"
	cancel      verb = "cancel"
	terminate   verb = "terminate"
	endOutage   verb = "end the outage"
	crash       verb = "crash"
	failover    verb = "failover"
	loseAdvance verb = "lose an advance"
	deploy      verb = "deploy"
	feed        verb = "feed"
	approach    verb = "approach the edit"
	release     verb = "release"
	mend        verb = "mend"
	restore     verb = "restore"
	retry       verb = "retry"
	retryAll    verb = "retry all"
	reset       verb = "reset"
	complete    verb = "complete a step"
	failByHand  verb = "fail a step by hand"
	sameWork    verb = "answer same work"
	dismiss     verb = "dismiss"
	dismissAll  verb = "dismiss all"
)

var verbs = map[verb]func(*world, act) error{
	start: (*world).start, notify: (*world).notify, sendUpdate: (*world).sendUpdate, cancel: (*world).cancel,
	terminate: (*world).terminate, endOutage: (*world).endOutage, crash: (*world).crash, failover: (*world).failover,
	loseAdvance: (*world).loseAdvance, deploy: (*world).deploy, restore: (*world).restore, retry: (*world).retry,
	retryAll: (*world).repairAll, reset: (*world).reset, complete: (*world).complete, dismiss: (*world).dismiss,
	dismissAll: (*world).repairAll, feed: (*world).feed, approach: (*world).approach, release: (*world).release,
	mend: (*world).mend, failByHand: (*world).complete, sameWork: (*world).answerSameWork,
}

var errNoTarget = errors.New("the act has no target")

// act is something that a person or a machine does.
type act struct {
	verb  verb
	after time.Duration // since the act before
	// target and variant choose among what is possible at that time, so an act still fits a shrunk program.
	target, variant int
	accept          workflows.Risks // of a repair
}

func choose[T any](n int, from []T) (chosen T, ok bool) {
	if len(from) == 0 {
		return chosen, false
	}
	return from[n%len(from)], true
}

// do waits for the time of an act, and executes it. edri may refuse it.
func (w *world) do(a act) {
	w.pass(a.after / 2)
	if a.after > 0 {
		w.takeBackup()
	}
	w.pass(a.after / 2)
	switch err := verbs[a.verb](w, a); {
	case err == nil:
		w.done = append(w.done, a.verb)
	case errors.Is(err, errNoTarget):
		return
	case event.CodeOf(err) == event.CodeInternal:
		w.t.Errorf("%s: %v", a.verb, err)
	default:
		w.log("  refused: %v", err)
	}
	synctest.Wait()
	w.look()
}

// onRun executes an act on one of the runs that fit.
func (w *world) onRun(a act, fits func(*seenRun) bool, do func(*seenRun) error) error {
	r, ok := choose(a.target, where(w.runs, func(r *seenRun) bool { return !r.forgotten && fits(r) }))
	if !ok {
		return errNoTarget
	}
	w.log("%s %v%v", a.verb, r, field("accept", a.accept))
	return do(r)
}

func isRunning(r *seenRun) bool { return r.is(workflows.Running) }

// start starts the next order.
func (w *world) start(act) error {
	if w.started == len(w.program.parts) {
		return errNoTarget
	}
	p := w.program.parts[w.started]
	w.started++
	w.log("start %s", p.label)
	options := workflows.StartOptions{ID: p.runID, Reuse: p.reuse, Memo: p.label, Timeout: p.limit}
	_, err := w.code.define(w.retention).Start(w.t.Context(), w.cluster, runInput{Input: p.input}, options)
	before := w.lastWhere(func(r *seenRun) bool { return r.ID == p.runID && !r.forgotten })
	if err == nil && before != nil && p.reuse == workflows.ReuseIfFailed {
		w.facts.add(fact{kind: superseded, run: before.Number})
	}
	return err
}

// notify appends the event that programs wait for, and signals a run.
func (w *world) notify(a act) error {
	w.cluster.Append("payments", event.Event{Type: "paid", Source: "/shop"})
	synctest.Wait()
	return w.onRun(a, isRunning, func(r *seenRun) error { return w.cluster.Signal(r.ID, "go", nil) })
}

// sendUpdate sends an order's update, always under the same id. Retention ends the promise for that id.
func (w *world) sendUpdate(a act) error {
	fits := func(r *seenRun) bool {
		forgotten := w.lastWhere(func(old *seenRun) bool { return old.ID == r.ID && old.forgotten })
		return isRunning(r) && len(r.flow.first().find(update)) > 0 && forgotten == nil
	}
	return w.onRun(a, fits, func(r *seenRun) error {
		p, id := r.flow.first().find(update)[0], workflows.RunID{ID: r.ID}
		w.callers = append(w.callers, w.background(func(ctx context.Context) {
			got, err := w.cluster.UpdateRun(ctx, id, p.label, p.label, nil)
			if failure, ok := errors.AsType[*workflows.Error](err); ok {
				w.judgeAnswer(p, failure.Type)
			} else if err == nil {
				w.judgeAnswer(p, string(got))
			}
		}))
		return nil
	})
}

func (w *world) cancel(a act) error {
	fits := func(r *seenRun) bool { return isRunning(r) && !r.wasCanceled() }
	return w.onRun(a, fits, func(r *seenRun) error {
		err := w.cluster.Cancel(r.ID, "by the customer")
		if err == nil {
			w.decide(canceled, r)
		}
		return err
	})
}

func (w *world) terminate(a act) error {
	return w.onRun(a, isRunning, func(r *seenRun) error {
		w.facts.add(fact{kind: terminated, flow: r.flow})
		return w.cluster.Terminate(r.ID, "by the operator")
	})
}

func (w *world) endOutage(act) error {
	if !w.bank.isDown() {
		return errNoTarget
	}
	w.log("the outage ends")
	close(w.bank.fixed)
	return nil
}

func (w *world) crash(act) error {
	w.log("the worker crashes")
	w.stopWorker()
	w.startWorker()
	return nil
}

func (w *world) failover(act) error {
	w.log("the leader changes")
	w.cluster.CutSessions()
	return nil
}

// loseAdvance loses one of the next advances, or its answer.
func (w *world) loseAdvance(a act) error {
	fate, _ := choose(a.variant, []workflowstest.Fate{{LoseAnswer: true}, {LoseBefore: true}, {LoseAfter: true}})
	left := 1 + a.target%4
	w.cluster.OnAdvance(func(advance *run.Advance) workflowstest.Fate {
		left--
		if left != 0 {
			return workflowstest.Fate{}
		}
		w.log("an advance of run %d meets %+v", advance.Number, fate)
		return fate
	})
	return nil
}
