package engine

import (
	"errors"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/workflows"
)

// maxClosed limits the children that are closed in one transaction, with their waits and unread
// signals. The others wait for the next entry's timers.
const maxClosed = 1000

// parentEnded is why a close policy ends a child.
const parentEnded = "the parent has ended"

// startChild starts a child. That it cannot be started is how it ended.
func (x *execution) startChild(r *run, c startChild, replaces *run) error {
	if row, err := x.tx.Get(pairKey(kindChild, r.number, c.seq)); err != nil {
		return err
	} else if row != nil {
		return event.Errorf(event.CodeInvalid, "start_child: run %s has a child of sequence number %d", r.name(), c.seq)
	}
	if err := r.opens(); err != nil {
		return err
	}
	if len(c.start.correlation) == 0 {
		c.start.correlation = r.correlated()
	}
	child, _, err := x.start(c.start, origin{parent: r, seq: c.seq, replaces: replaces, granted: x.tx.Granted()})
	if refused, ok := errors.AsType[*event.Error](err); ok {
		r.open--
		typ := workflows.ErrorInvalid
		switch refused.Code {
		case event.CodeExists, event.CodeDenied:
			typ = workflows.ErrorExists
		case event.CodeNotFound:
			typ = workflows.ErrorNotFound
		case event.CodeQuotaExceeded:
			if x.tx.Feature() >= feature.Queues {
				typ = workflows.ErrorQuota
			}
		}
		childEnded(x.tx, r, c.seq, statusFailed, outcome{failure: failure(typ, refused.Message)})
		return nil
	}
	if err != nil {
		return err
	}
	if replaces != nil && replaces.status == statusFailed {
		replaces.next, replaces.dirty = child.number, true // so that nobody retries it
	}
	x.tx.Put(pairKey(kindChild, r.number, c.seq), pair(child.number, uint64(c.onClose)))
	return nil
}

// madeBeforeReset reports whether a run is a child of the run that parent was reset from, or
// of one before that: if the code starts the child again, the new one takes its place.
func (x *execution) madeBeforeReset(child, parent *run) (bool, error) {
	if child.parent == 0 || child.parent == parent.number {
		return false, nil
	}
	// They have the beginning of their histories in common. The run before may be forgotten
	// by now, so the child itself says where that was.
	d, err := readDetails(x.tx, child.number)
	if err != nil || d.root != 0 {
		return d.root == parent.pin, err
	}
	before, err := x.Run(child.parent) // versions that wrote no root
	if before == nil || err != nil {
		return false, err
	}
	return before.pin == parent.pin, nil
}

// childEnded tells a run how a child ended.
func childEnded(tx *core.Tx, r *run, seq uint64, s status, o outcome) {
	kind, data := childEnd(seq, s, o)
	deliver(tx, r, kind, data)
}

// childEnd returns the entry that tells a run how a child ended.
func childEnd(seq uint64, s status, o outcome) (kind string, data []byte) {
	kind = workflows.KindChildFailed
	if s == statusCompleted {
		kind = workflows.KindChildCompleted
	}
	var end jsonwrite.Object
	return kind, end.Number("seq", seq).Text("status", []byte(s.String())).JSON("result", o.result).JSON("error", o.failure).Done()
}

func (x *execution) cancelChild(r *run, c cancelChild) error {
	if r.marked(markRetried) {
		x.tx.Delete(pairKey(kindNextChild, r.number, c.seq))
	}
	row, err := x.tx.Get(pairKey(kindChild, r.number, c.seq))
	if row == nil || err != nil {
		return err // it has ended
	}
	number, _, err := parsePair(row, "child of a run")
	if err != nil {
		return err
	}
	child, err := x.Run(number)
	if err != nil || child == nil || child.status != statusRunning {
		return err
	}
	return x.cancelForParent(r.number, child, clone(c.reason))
}

// tellParent tells the parent of a run that has ended, or who goes on in its place.
func (x *execution) tellParent(r *run, o outcome, next *run) error {
	if r.parent == 0 {
		return nil
	}
	key := pairKey(kindChild, r.parent, r.seq)
	row, err := x.tx.Get(key)
	if row == nil || err != nil {
		return err
	}
	number, onClose, err := parsePair(row, "child of a run")
	if err != nil || number != r.number {
		return err // it was reset: the parent's child is another
	}
	if next != nil { // also where the parent has ended, and its children are still to be closed
		x.tx.Put(key, pair(next.number, onClose))
		return nil
	}
	parent, err := x.Run(r.parent)
	if err != nil || parent == nil || parent.status != statusRunning {
		return err
	}
	x.tx.Delete(key)
	parent.open--
	abandoned := onClose == closeAbandon && x.tx.Feature() >= feature.KeepFailures
	if r.status.isFailure() && !abandoned && x.tx.Feature() >= feature.ResolveFailures {
		r.marks |= markResolved
	}
	if started, err := x.startNextChild(parent, r); started || err != nil {
		return err
	}
	childEnded(x.tx, parent, r.seq, r.status, o)
	return nil
}

// closeChildren applies the close policy of each child of a run that has ended.
func (x *execution) closeChildren(number uint64) error {
	lo, hi := pairsOf(kindChild, number)
	keys, err := keysIn(x.tx, lo, hi, maxClosed)
	if err != nil {
		return err
	}
	more := len(keys) == maxClosed
	spent := uint64(0)
	for _, key := range keys {
		if spent > maxClosed {
			more = true
			break
		}
		row, err := x.tx.Get(key)
		if err != nil {
			return err
		}
		child, onClose, err := parsePair(row, "child of a run")
		if err != nil {
			return err
		}
		x.tx.Delete(key)
		r, err := x.Run(child)
		if err != nil {
			return err
		}
		if r == nil || r.status != statusRunning {
			continue
		}
		spent += 1 + r.open + r.mail + r.unreceived + (r.mailBytes+r.unreceivedBytes)>>12
		if onClose == closeTerminate && r.is(flagCanceling) && x.tx.Feature() >= feature.RetryContinues {
			if parent, err := x.Run(number); err != nil {
				return err
			} else if parent != nil && parent.status == statusTerminated && parent.next != 0 {
				continue // a reset does not interrupt its cleanup
			}
		}
		switch onClose {
		case closeTerminate:
			err = x.end(r, stopped(statusTerminated, parentEnded))
		case closeCancel:
			err = x.cancelForParent(number, r, []byte(parentEnded))
		}
		if err != nil {
			return err
		}
	}
	if more {
		x.timers.setTimer(entryTime(x.tx), timerClose, number, 0)
	}
	return nil
}
