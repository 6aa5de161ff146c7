package engine

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
)

// After a reset or a retry, the code may start a child whose id belongs to a child of the earlier run. If
// that one is cleaning up, it stands in for the new child until it ends. The start waits in a row:
//
//	'a' BE8 number, BE8 seq     byte afresh | edri.v1.StartChildRun

// parentReset is why such a child is canceled.
const parentReset = "its parent was reset, and starts it again"

// askChild executes start_child. afresh says that a retry replaces a child that may have undone its work.
func (x *execution) askChild(r *run, command []byte, afresh bool) error {
	c, err := decodeStartChild(command)
	if err != nil {
		return fmt.Errorf("a record does %d: %v", doStartChild, err)
	}
	if x.tx.Feature() < feature.RetryContinues {
		return x.startChild(r, c, nil)
	}
	if afresh {
		if err := freshCause(x.tx, &c.start); err != nil {
			return err
		}
	}
	earlier, err := x.earlierChild(r, &c)
	switch {
	case err != nil:
		return err
	case earlier == nil:
		return x.startChild(r, c, nil)
	case earlier.status == statusCompleted && afresh:
		row, err := x.tx.Get(numberKey(kindOutcome, earlier.number))
		if err != nil {
			return err
		}
		o, err := parseOutcome(clone(row))
		childEnded(x.tx, r, c.seq, statusCompleted, o)
		return err
	case earlier.status != statusRunning:
		return x.startChild(r, c, earlier)
	}
	if err := r.opens(); err != nil {
		return err
	}
	r.marks |= markRetried
	x.tx.Put(pairKey(kindNextChild, r.number, c.seq), append([]byte{flag(afresh)}, command...))
	if err := adopt(x.tx, r, c.seq, earlier, closeCancel); err != nil {
		return err
	}
	return x.cancelRun(earlier, []byte(parentReset))
}

// earlierChild returns the child of an earlier run that has the id of a start. It returns nil if there is
// none, or if that child is about to be terminated.
func (x *execution) earlierChild(r *run, c *startChild) (*run, error) {
	last, err := latestRun(x.tx, c.start.id)
	if last == 0 || err != nil {
		return nil, err
	}
	child, err := x.Run(last)
	if child == nil || err != nil {
		return nil, err
	}
	if made, err := x.madeBeforeReset(child, r); !made || err != nil {
		return nil, err
	}
	if taken, err := x.tx.Get(pairKey(kindChild, r.number, c.seq)); taken != nil || err != nil {
		return nil, err // startChild refuses it
	}
	row, err := x.tx.Get(pairKey(kindChild, child.parent, child.seq))
	if row != nil && second(row) == closeTerminate && child.status == statusRunning && !child.is(flagCanceling) {
		return nil, err
	}
	return child, err
}

// startNextChild executes the start that has waited for the end of a child, and reports whether there was one.
func (x *execution) startNextChild(parent, ended *run) (bool, error) {
	if !parent.marked(markRetried) {
		return false, nil
	}
	key := pairKey(kindNextChild, parent.number, ended.seq)
	row, err := x.tx.Get(key)
	if row == nil || err != nil {
		return false, err
	}
	row = clone(row)
	x.tx.Delete(key)
	parent.dirty = true
	c, err := decodeStartChild(row[1:])
	if err != nil {
		return false, fmt.Errorf("%w: start of a child: %v", errRow, err)
	}
	if afresh := row[0] != 0; afresh {
		if ended.status == statusCompleted {
			return false, nil
		}
		if err := freshCause(x.tx, &c.start); err != nil {
			return false, err
		}
	}
	return true, x.startChild(parent, c, ended)
}

// freshCause gives a start a cause that no other has.
func freshCause(tx *core.Tx, o *startOp) error {
	key, err := tx.FreshKey()
	o.cause = []byte(key.String())
	return err
}

// adopt makes a child of an earlier run the child of the run that has replaced it.
func adopt(tx *core.Tx, parent *run, seq uint64, child *run, onClose uint64) error {
	if err := disown(tx, child); err != nil {
		return err
	}
	d, err := readDetails(tx, child.number)
	if err != nil {
		return err
	}
	d.parent = []byte(parent.name())
	tx.Put(numberKey(kindDetails, child.number), d.append(nil))
	child.parent, child.seq, child.dirty = parent.number, seq, true
	tx.Put(pairKey(kindChild, parent.number, seq), pair(child.number, onClose))
	return nil
}

// disown spares a child the close policy of its ended parent, if that is still to be applied.
func disown(tx *core.Tx, child *run) error {
	key := pairKey(kindChild, child.parent, child.seq)
	row, err := tx.Get(key)
	if row != nil {
		tx.Delete(key)
	}
	return err
}
