package apply

import (
	"errors"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
)

// startChild starts a child. If the start is refused, the parent receives the refusal as the child's failure.
func (x *execution) startChild(r *rows.Run, c runop.StartChild, replaces *rows.Run) error {
	if row, err := x.tx.Get(rows.PairKey(rows.KindChild, r.Number, c.Seq)); err != nil {
		return err
	} else if row != nil {
		return event.Errorf(event.CodeInvalid, "start_child: run %s has a child of sequence number %d", r.Name(), c.Seq)
	}
	if err := r.Opens(); err != nil {
		return err
	}
	if len(c.Start.Correlation) == 0 {
		c.Start.Correlation = r.Correlated()
	}
	child, _, err := x.start(c.Start, origin{parent: r, seq: c.Seq, replaces: replaces, granted: x.tx.Granted()})
	if refused, ok := errors.AsType[*event.Error](err); ok {
		r.Open--
		typ := run.ErrorInvalid
		switch refused.Code {
		case event.CodeExists, event.CodeDenied:
			typ = run.ErrorExists
		case event.CodeNotFound:
			typ = run.ErrorNotFound
		case event.CodeQuotaExceeded:
			if x.tx.Feature() >= feature.Queues {
				typ = run.ErrorQuota
			}
		}
		childEnded(x.tx, r, c.Seq, rows.StatusFailed, rows.Outcome{Failure: history.Failure(typ, refused.Message)})
		return nil
	}
	if err != nil {
		return err
	}
	if replaces != nil && replaces.Status == rows.StatusFailed {
		replaces.Next, replaces.Dirty = child.Number, true // This prevents a retry of the replaced child.
	}
	x.tx.Put(rows.PairKey(rows.KindChild, r.Number, c.Seq), rows.Pair(child.Number, uint64(c.OnClose)))
	if err := failures.RepeatChild(x.tx, r, child); err != nil || replaces == nil {
		return err
	}
	return failures.PassUnreadFailure(x.tx, replaces, child)
}

// madeBeforeReset reports whether the parent started this child before the parent was reset. If the parent's code
// starts such a child again, the new child replaces the old child.
func (cache *runCache) madeBeforeReset(child, parent *rows.Run) (bool, error) {
	if child.Parent == 0 || child.Parent == parent.Number {
		return false, nil
	}
	// A reset keeps a run's first event, so that event's position (Pin) identifies the parent across resets. The child
	// has its own copy of the position (Root), because the original parent may have been deleted.
	d, err := rows.ReadDetails(cache.tx, child.Number)
	if err != nil || d.Root != 0 {
		return d.Root == parent.Pin, err
	}
	before, err := cache.Run(child.Parent) // Older releases did not store Root.
	if before == nil || err != nil {
		return false, err
	}
	return before.Pin == parent.Pin, nil
}

// childEnded tells a run how a child ended.
func childEnded(tx *core.Tx, r *rows.Run, seq uint64, s rows.Status, o rows.Outcome) {
	kind, data := history.ChildEnd(seq, s, o)
	rows.Deliver(tx, r, kind, data)
}

func (x *execution) cancelChild(r *rows.Run, c runop.CancelChild) error {
	if r.Marked(rows.MarkRetried) {
		if err := x.cancelNextChild(r, c); err != nil {
			return err
		}
	}
	child, _, err := x.runs.openChild(r, c.Seq)
	if child == nil || err != nil {
		return err
	}
	return x.cancelForParent(r.Number, child, rows.Clone(c.Reason))
}

// openChild returns a run's child with a sequence number, and its close policy. The child is nil if it has ended.
func (cache *runCache) openChild(r *rows.Run, seq uint64) (child *rows.Run, onClose uint64, err error) {
	row, err := cache.tx.Get(rows.PairKey(rows.KindChild, r.Number, seq))
	if row == nil || err != nil {
		return nil, 0, err
	}
	number, onClose, err := rows.ParsePair(row, "child of a run")
	if err != nil {
		return nil, 0, err
	}
	child, err = cache.Run(number)
	if err != nil || child == nil || child.Status != rows.StatusRunning {
		return nil, 0, err
	}
	return child, onClose, nil
}

// tellParent delivers the outcome of r to r's parent. But if r has a successor (next), the parent waits for that
// successor instead.
func (x *execution) tellParent(r *rows.Run, o rows.Outcome, next *rows.Run) error {
	if r.Parent == 0 {
		return nil
	}
	key := rows.PairKey(rows.KindChild, r.Parent, r.Seq)
	row, err := x.tx.Get(key)
	if row == nil || err != nil {
		return err
	}
	number, onClose, err := rows.ParsePair(row, "child of a run")
	if err != nil || number != r.Number {
		return err // r was reset, so another run is now the parent's child.
	}
	if next != nil { // This also applies if the parent has ended and has not closed its children yet.
		x.tx.Put(key, rows.Pair(next.Number, onClose))
		return nil
	}
	parent, err := x.runs.Run(r.Parent)
	if err != nil || parent == nil || parent.Status != rows.StatusRunning {
		return err
	}
	x.tx.Delete(key)
	parent.Open--
	abandoned := onClose == runop.CloseAbandon && x.tx.Feature() >= feature.KeepFailures
	if r.Status.IsFailure() && !abandoned && x.tx.Feature() >= feature.ResolveFailures {
		r.Marks |= rows.MarkResolved
	}
	if started, err := x.startNextChild(parent, r, o); started || err != nil {
		return err
	}
	childEnded(x.tx, parent, r.Seq, r.Status, o)
	return nil
}

// closeChildren terminates, cancels or abandons each child of an ended run, as the child's close policy says.
func (x *execution) closeChildren(number uint64) error {
	lo, hi := rows.PairsOf(rows.KindChild, number)
	keys, err := rows.KeysIn(x.tx, lo, hi, limits.MaxClosed)
	if err != nil {
		return err
	}
	more := len(keys) == limits.MaxClosed
	spent := uint64(0)
	for _, key := range keys {
		if spent > limits.MaxClosed {
			more = true
			break
		}
		row, err := x.tx.Get(key)
		if err != nil {
			return err
		}
		child, onClose, err := rows.ParsePair(row, "child of a run")
		if err != nil {
			return err
		}
		x.tx.Delete(key)
		r, err := x.runs.Run(child)
		if err != nil {
			return err
		}
		if r == nil || r.Status != rows.StatusRunning {
			continue
		}
		spent += 1 + r.Open + r.Mail + r.Unreceived + (r.MailBytes+r.UnreceivedBytes)>>12
		if onClose == runop.CloseTerminate && r.Is(rows.FlagCanceling) && x.tx.Feature() >= feature.RetryContinues {
			if parent, err := x.runs.Run(number); err != nil {
				return err
			} else if parent != nil && parent.Status == rows.StatusTerminated && parent.Next != 0 {
				continue // The parent's reset must not interrupt the child's cleanup.
			}
		}
		if onClose == runop.CloseDefault {
			if onClose, err = x.runs.defaultPolicy(number); err != nil {
				return err
			}
		}
		switch onClose {
		case runop.CloseTerminate:
			err = x.terminateForParent(number, r)
		case runop.CloseCancel:
			err = x.cancelForParent(number, r, []byte(history.ParentEnded))
		}
		if err != nil {
			return err
		}
	}
	if more {
		x.timers.Set(rows.Now(x.tx), runtimers.Close, number, 0)
	}
	return nil
}

// terminateIfDue terminates a child at once if closeChildren is about to do so, because the child's parent has continued
// as new. The parent's successor can then use the child's id, however late the leader closes the children.
func (x *execution) terminateIfDue(child, successor *rows.Run) error {
	if x.tx.Feature() < feature.SuccessorTakesChildID || child.Status != rows.StatusRunning || child.Parent == 0 {
		return nil
	}
	parent, err := x.runs.Run(child.Parent)
	if parent == nil || err != nil || parent.Status != rows.StatusContinued || parent.First != successor.First {
		return err
	}
	open, onClose, err := x.runs.openChild(parent, child.Seq)
	if open != child || onClose != runop.CloseTerminate || err != nil {
		return err
	}
	return x.terminateForParent(parent.Number, child)
}

// terminateForParent terminates a child, given the number of its ended parent.
//
// Below feature.UnfinishedStays, a worker may begin a run's first steps before its first commit. If the parent has the
// defaults of 0.7, such a child is listed with an open call that has no name.
func (x *execution) terminateForParent(number uint64, child *rows.Run) error {
	parent, err := x.runs.Run(number)
	if err != nil {
		return err
	}
	mayHaveBegun := x.tx.Feature() < feature.UnfinishedStays && child.Advance == 0 && !child.Is(rows.FlagDelayed) && !child.Queued()
	if mayHaveBegun && parent != nil && parent.Marked(rows.MarkRules7) && !child.Marked(rows.MarkUnfinished) {
		failures.PutUnfinished(x.tx, child, rows.UnfinishedWork{{Kind: unfinished.CallOpen, Count: 1}})
	}
	return x.end(child, stopped(rows.StatusTerminated, history.ParentEnded))
}

// defaultPolicy returns the close policy that CloseDefault stands for, given the number of the ended parent. A reset
// also terminates the parent, but gives it a successor.
func (cache *runCache) defaultPolicy(number uint64) (uint64, error) {
	parent, err := cache.Run(number)
	if parent != nil && parent.Status == rows.StatusTerminated && parent.Next == 0 {
		return runop.CloseTerminate, err
	}
	return runop.CloseCancel, err
}
