package apply

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// After a reset or a retry, the code may start a child whose id still belongs to a child of the earlier run. If the old
// child is cleaning up, the parent waits for it to end before the new child starts. With the option wait_for_id, the
// same holds after continue-as-new. A row holds the pending start. Its key and stored layout are:
//
//	'a' BE8 number, BE8 seq     byte cause | edri.v1.StartChildRun

// These are the causes of a pending start.
const (
	afterRepair   = 0
	afreshInRetry = 1 // the child gets new effect ids
	noNextChild   = 2 // the parent has dropped the child (answers.go), and only waits for its end; no start follows
	afterContinue = 3 // the child is other work than the old child
)

// askChild executes a worker's command to start a child run (start_child).
//
// If the last argument is true, the child gets new effect ids. A retry needs that when it replaces a child that may
// have undone its work.
func (x *execution) askChild(r *rows.Run, command []byte, afresh bool) error {
	c, err := runop.DecodeStartChild(command)
	if err != nil {
		return fmt.Errorf("a record does %d: %v", runop.DoStartChild, err)
	}
	if x.tx.Feature() < feature.RetryContinues {
		return x.startChild(r, c, nil)
	}
	if afresh {
		if err := freshCause(x.tx, &c.Start); err != nil {
			return err
		}
	}
	earlier, err := x.runs.earlierChild(r, &c)
	switch {
	case err != nil:
		return err
	case earlier == nil:
		return x.startOrWaitForID(r, c, command)
	case earlier.Status == rows.StatusCompleted && afresh:
		row, err := x.tx.Get(rows.NumberKey(rows.KindOutcome, earlier.Number))
		if err != nil {
			return err
		}
		o, err := rows.ParseOutcome(rows.Clone(row))
		childEnded(x.tx, r, c.Seq, rows.StatusCompleted, o)
		return err
	case earlier.Status != rows.StatusRunning:
		return x.startChild(r, c, earlier)
	}
	cause := byte(afterRepair)
	if afresh {
		cause = afreshInRetry
	}
	if err := startAfter(x.tx, earlier, r, c.Seq, cause, command); err != nil {
		return err
	}
	return x.cancelRun(earlier, []byte(history.ParentReset))
}

// startAfter stores the start of r's child, which startNextChild executes when the earlier child has ended.
func startAfter(tx *core.Tx, earlier, r *rows.Run, seq uint64, cause byte, command []byte) error {
	if err := r.Opens(); err != nil {
		return err
	}
	r.Marks |= rows.MarkRetried
	tx.Put(rows.PairKey(rows.KindNextChild, r.Number, seq), append([]byte{cause}, command...))
	return adopt(tx, r, seq, earlier, runop.CloseCancel)
}

// startOrWaitForID starts a child, unless the child must first wait for its id.
func (x *execution) startOrWaitForID(r *rows.Run, c runop.StartChild, command []byte) error {
	ending, err := x.runs.endingChild(r, &c)
	if err != nil {
		return err
	}
	if ending == nil {
		return x.startChild(r, c, nil)
	}
	if err := startAfter(x.tx, ending, r, c.Seq, afterContinue, command); err != nil {
		return err
	}
	return x.cancelRun(ending, []byte(history.ParentEnded))
}

// endingChild finds the child for whose id the new child c waits. A predecessor of r has started that child, and it is
// canceled or about to be canceled. The result is nil if there is no such child.
func (cache *runCache) endingChild(r *rows.Run, c *runop.StartChild) (*rows.Run, error) {
	if !c.WaitForID || r.First == r.Number {
		return nil, nil
	}
	last, err := rows.LatestRun(cache.tx, c.Start.ID)
	if last == 0 || err != nil {
		return nil, err
	}
	child, err := cache.Run(last)
	if child == nil || child.Status != rows.StatusRunning || child.Parent < r.First || child.Parent == r.Number && child.Seq != 0 {
		return nil, err
	}
	// Retention may have deleted the child's parent, so compare the parent's name.
	d, err := rows.ReadDetails(cache.tx, child.Number)
	if err != nil || string(d.Parent) != fmt.Sprintf("%s/%d", r.ID, child.Parent) {
		return nil, err
	}
	if taken, err := cache.tx.Get(rows.PairKey(rows.KindChild, r.Number, c.Seq)); taken != nil || err != nil {
		return nil, err // startChild refuses the duplicate sequence number.
	}
	row, err := cache.tx.Get(rows.PairKey(rows.KindChild, child.Parent, child.Seq))
	if child.Is(rows.FlagCanceling) || row != nil && runop.CancelsOnClose(rows.LastNumber(row)) {
		return child, err
	}
	return nil, err
}

// earlierChild finds the old child that still has the run id of the new child c. The parent r started the old child
// before r was reset or retried. The result is nil if there is no such child, or if it is about to be terminated.
func (cache *runCache) earlierChild(r *rows.Run, c *runop.StartChild) (*rows.Run, error) {
	last, err := rows.LatestRun(cache.tx, c.Start.ID)
	if last == 0 || err != nil {
		return nil, err
	}
	child, err := cache.Run(last)
	if child == nil || err != nil {
		return nil, err
	}
	if made, err := cache.madeBeforeReset(child, r); !made || err != nil {
		return nil, err
	}
	if taken, err := cache.tx.Get(rows.PairKey(rows.KindChild, r.Number, c.Seq)); taken != nil || err != nil {
		return nil, err // startChild refuses the duplicate sequence number.
	}
	row, err := cache.tx.Get(rows.PairKey(rows.KindChild, child.Parent, child.Seq))
	if row != nil && rows.LastNumber(row) == runop.CloseTerminate && child.Status == rows.StatusRunning && !child.Is(rows.FlagCanceling) {
		return nil, err
	}
	return child, err
}

// cancelNextChild drops the pending start of a child that its parent cancels. After a repair, the old child's outcome
// stands for the new child's. After continue-as-new it belongs to other work, so the parent stops waiting for it.
func (x *execution) cancelNextChild(r *rows.Run, c runop.CancelChild) error {
	key := rows.PairKey(rows.KindNextChild, r.Number, c.Seq)
	row, err := x.tx.Get(key)
	isOtherWork := len(row) > 0 && row[0] == afterContinue
	x.tx.Delete(key)
	if !isOtherWork || err != nil {
		return err
	}
	old, _, err := x.runs.openChild(r, c.Seq)
	if old == nil || err != nil {
		return err
	}
	if err := disown(x.tx, old); err != nil {
		return err
	}
	old.Seq, old.Dirty = 0, true // A retry of r must not take it for r's child.
	r.Open--
	childEnded(x.tx, r, c.Seq, rows.StatusCanceled, rows.Outcome{Failure: history.Failure(run.ErrorCanceled, string(c.Reason))})
	return nil
}

// startNextChild starts a new child that had to wait until an old child with the same id had ended. It reports whether
// it has executed such a start.
func (x *execution) startNextChild(parent, ended *rows.Run, o rows.Outcome) (bool, error) {
	if !parent.Marked(rows.MarkRetried) {
		return false, nil
	}
	key := rows.PairKey(rows.KindNextChild, parent.Number, ended.Seq)
	row, err := x.tx.Get(key)
	if row == nil || err != nil {
		return false, err
	}
	row = rows.Clone(row)
	x.tx.Delete(key)
	parent.Dirty = true
	if row[0] == noNextChild {
		if ended.Status.IsFailure() || ended.Status == rows.StatusCompleted { // so that the parent lists the child
			childEnded(x.tx, parent, ended.Seq, ended.Status, o)
		}
		callDropped(x.tx, parent, ended.Seq)
		return true, nil
	}
	c, err := runop.DecodeStartChild(row[1:])
	if err != nil {
		return false, fmt.Errorf("%w: start of a child: %v", rows.ErrCorrupt, err)
	}
	switch row[0] {
	case afterContinue:
		return true, x.startChild(parent, c, nil)
	case afreshInRetry:
		if ended.Status == rows.StatusCompleted {
			return false, nil
		}
		if err := freshCause(x.tx, &c.Start); err != nil {
			return false, err
		}
	}
	return true, x.startChild(parent, c, ended)
}

// freshCause sets the Cause of a start to a unique value. Effect ids are derived from the cause, so the run gets new
// effect ids.
func freshCause(tx *core.Tx, o *runop.Start) error {
	key, err := tx.FreshKey()
	o.Cause = []byte(key.String())
	return err
}

// adopt gives a child a new parent, after a retry or reset has replaced the old parent.
func adopt(tx *core.Tx, parent *rows.Run, seq uint64, child *rows.Run, onClose uint64) error {
	if err := disown(tx, child); err != nil {
		return err
	}
	d, err := rows.ReadDetails(tx, child.Number)
	if err != nil {
		return err
	}
	if tx.Feature() >= feature.Owners && len(d.Ancestors) == 0 {
		d.Ancestors = d.Parent // which has the origin, unlike the new parent's name
	}
	d.Parent = []byte(parent.Name())
	tx.Put(rows.NumberKey(rows.KindDetails, child.Number), d.Append(nil))
	child.Parent, child.Seq, child.Dirty = parent.Number, seq, true
	tx.Put(rows.PairKey(rows.KindChild, parent.Number, seq), rows.Pair(child.Number, onClose))
	return nil
}

// disown detaches a child from its ended parent, so that the parent's end no longer cancels or terminates the child.
func disown(tx *core.Tx, child *rows.Run) error {
	key := rows.PairKey(rows.KindChild, child.Parent, child.Seq)
	row, err := tx.Get(key)
	if row != nil {
		tx.Delete(key)
	}
	return err
}
