package apply

import (
	"bytes"
	"math"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/attr"
	"github.com/edri-io/edri/workflows/engine/internal/definitions"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/queues"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// After the retry of a run, its code asks again for the timers, children and other operations that were unfinished, as
// it does after a reset. For each operation, a row (rows.KindKept) tells the state machine how to continue it instead
// of starting it again. So workers need no special handling for retries.

// continueWork gives a new run the unfinished timers, waits, children and other operations of the run that it retries.
func (x *execution) continueWork(next *rows.Run, p *runop.RetryPlan) error {
	next.Marks |= rows.MarkRetried
	if p.Flags&runop.PlanNewRules != 0 {
		next.Marks |= rows.MarkForgets
	}
	next.Set(rows.FlagCanceling, p.Flags&runop.PlanCanceling != 0)
	for _, e := range p.Entries {
		actor := ""
		if string(e.Kind) == run.KindStepResolved {
			actor = x.tx.Actor()
		}
		rows.DeliverFrom(x.tx, actor, next, string(e.Kind), rows.Clone(e.Data))
	}
	for i := range p.Work {
		k := &p.Work[i]
		x.tx.Put(rows.PairKey(rows.KindKept, next.Number, k.Seq), rows.Pair(k.Mode, k.Value))
		if k.Selector != 0 {
			waits.PutLateWait(x.tx, next, k.Seq, waits.LateWait{Selector: k.Selector, After: k.Value})
		}
		if k.Child == 0 {
			continue
		}
		if err := x.continueChild(next, k); err != nil {
			return err
		}
	}
	return nil
}

// continueChild lets a child continue when its failed parent is retried. If the child has ended, it is retried too.
func (x *execution) continueChild(parent *rows.Run, k *runop.KeptWork) error {
	child, err := x.runs.Run(k.Child)
	if k.Retry == nil && err == nil {
		child, err = x.Chain(k.Child)
	}
	if err != nil {
		return err
	}
	planned := child != nil && child.Seq == k.Seq && child.Next == 0 && (child.Status == rows.StatusRunning) == (k.Retry == nil)
	if planned {
		if planned, err = x.runs.madeBeforeReset(child, parent); err != nil {
			return err
		}
	}
	if !planned {
		return event.Errorf(event.CodeRevisionConflict, "child %d of run %s has changed since the retry was planned", k.Seq, parent.ID)
	}
	if k.Retry != nil {
		due := int64(0)
		if k.Mode == runop.KeptUnbegun {
			// Delay the child as long as possible. beginChild sets the real start time when the parent's code asks for
			// the child again.
			due = rows.Later(rows.Now(x.tx), limits.MaxDuration)
		}
		if child, err = x.replace(*k.Retry, due); err != nil {
			return err
		}
	}
	if k.Mode == runop.KeptAfresh {
		return disown(x.tx, child) // The old child only finishes its cleanup.
	}
	if err := parent.Opens(); err != nil {
		return err
	}
	return adopt(x.tx, parent, k.Seq, child, k.OnClose)
}

// askAgain handles a worker's command for work, such as a timer or a child, that had begun before the run was retried.
// That work continues instead of starting again. askAgain returns false for any other command.
func (x *execution) askAgain(r *rows.Run, o *runop.Record) (bool, error) {
	switch o.Do {
	case runop.DoSetTimer, runop.DoAwaitEvent, runop.DoStartChild, runop.DoSendRequest, runop.DoSend:
	default:
		if string(o.Kind) == run.KindStepCompleted || string(o.Kind) == run.KindStepFailed {
			// The code may next wait for an event because the retried step has finished. Such a wait was not open while
			// the run was down, so it must not look for events from before the retry.
			x.waits.ForgetLateEvent()
		}
		return false, nil
	}
	key := rows.PairKey(rows.KindKept, r.Number, jsonread.NumberOf(o.Data, "seq"))
	row, err := x.tx.Get(key)
	if row == nil || err != nil {
		return false, err
	}
	mode, value, err := rows.ParsePair(row, "work that a retry has kept")
	if err != nil {
		return false, err
	}
	x.tx.Delete(key)
	switch {
	case mode == runop.KeptTimer && o.Do == runop.DoSetTimer:
		return true, command(x, r, o, runop.DecodeSetTimer, func(x *execution, r *rows.Run, c runop.SetTimer) error {
			c.After = max(int64(value)-rows.Now(x.tx), 0)
			return x.setStepTimer(r, c)
		})
	case mode == runop.KeptWait && o.Do == runop.DoAwaitEvent:
		return true, command(x, r, o, runop.DecodeAwaitEvent, func(x *execution, r *rows.Run, c runop.AwaitEvent) error {
			c.After = max(c.After, value)
			return waits.Open(x.tx, r, c)
		})
	case mode == runop.KeptUnbegun && o.Do == runop.DoStartChild:
		return true, command(x, r, o, runop.DecodeStartChild, func(x *execution, r *rows.Run, c runop.StartChild) error {
			return x.beginChild(r, c.Seq, rows.Later(int64(value), c.Start.Delay))
		})
	case mode == runop.KeptAfresh && o.Do == runop.DoStartChild:
		return true, x.askChild(r, o.Command, true)
	}
	return mode == runop.KeptAsIs, nil
}

// beginChild sets the time at which a delayed child begins.
func (x *execution) beginChild(r *rows.Run, seq uint64, due int64) error {
	row, err := x.tx.Get(rows.PairKey(rows.KindChild, r.Number, seq))
	if row == nil || err != nil {
		return err // The child has already ended.
	}
	number, _, err := rows.ParsePair(row, "child of a run")
	if err != nil {
		return err
	}
	child, err := x.runs.Run(number)
	if err != nil || child == nil || !child.Is(rows.FlagDelayed) || child.Queued() {
		return err
	}
	if err := x.timers.CancelOwn(child); err != nil {
		return err
	}
	return x.beginAt(child, max(due, 1))
}

// clearKept is called when a run ends. It deletes the rows that describe work from before the run's retry or reset.
func clearKept(tx *core.Tx, r *rows.Run) error {
	if !r.Marked(rows.MarkRetried) {
		return nil
	}
	for _, kind := range [...]byte{rows.KindKept, rows.KindNextChild, rows.KindLateWait, rows.KindNextWait, rows.KindCutSpawn} {
		lo, hi := rows.PairsOf(kind, r.Number)
		keys, err := rows.KeysIn(tx, lo, hi, math.MaxInt)
		if err != nil {
			return err
		}
		for _, key := range keys {
			tx.Delete(key)
		}
	}
	return nil
}

// retryNeeds reports whether a run's unread input holds the only copy of an operation's result. A later retry of the
// run needs that result.
func retryNeeds(tx *core.Tx, e *rows.Entry) bool {
	switch string(e.Kind) {
	case run.KindSendFailed, run.KindSendCompleted, run.KindStepResolved:
		// Leave room for the JSON that wraps the data.
		return tx.Feature() >= feature.RetryContinues && len(e.Data) < event.MaxDataBytes-100
	}
	return false
}

// restoreAttributes sets attributes back to their values at the reset point. It removes a value that the workflow no
// longer allows.
func (x *execution) restoreAttributes(r *rows.Run, kept *rows.Details, text []byte) error {
	d, _, err := definitions.Read(x.tx, r.Type)
	jsonread.Members(text, func(member, given jsonread.Value) {
		name := member.Text()
		delete(kept.Attributes, name)
		typ, declared := d.Attribute(name)
		if v, err := typ.Convert(name, given, exactNumbers(x.tx)); declared && err == nil && v != nil {
			if kept.Attributes == nil {
				kept.Attributes = map[string]attr.Value{}
			}
			kept.Attributes[name] = v
		}
	})
	if err != nil || len(d.KeyAttribute) == 0 || jsonread.Member(text, string(d.KeyAttribute)).Kind == 0 {
		return err
	}
	c, err := x.permits.ChainClaim(r)
	if c == nil || err != nil || bytes.Equal(c.Key, queues.KeyOf(kept.Attributes[string(d.KeyAttribute)])) {
		return err
	}
	return x.permits.Release(c) // The run's key in its queue has changed, so it must queue again.
}

// resumer is a state machine that wants to know when an ended run of a schedule is retried or reset.
type resumer interface {
	RunResumed(tx *core.Tx, id string, number uint64) error
}

func (x *execution) tellResumed(r *rows.Run) error {
	for _, e := range x.m.enders {
		if told, ok := e.(resumer); ok {
			if err := told.RunResumed(x.tx.In(e.Name()), string(r.ID), r.First); err != nil {
				return err
			}
		}
	}
	return nil
}
