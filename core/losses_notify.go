package core

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core/internal/lost"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// Readers must be told if events that they still need are deleted. Apply cannot find these readers, because it does not
// read the journal. So the node that proposes a deletion lists them in field 4 of the operation. The stored layout is:
//
//	texts: prefix of streams, prefix of types, machine, key | uvarints: events, flags, from, to | with flagRanges: ranges | …
//
// The prefixes identify the retention rule. Apply notifies the readers in the same commit that deletes the events, so a
// crash cannot lose the notice. A reader that starts between the search and the commit is treated as if it started
// after the commit.

// The flags of a reader in that list. Without flagRanges, any position in [from, to] may be lost.
const (
	flagMore = 1 << iota
	flagRanges
)

// maxExactBytes is the size of the list beyond which further readers get no ranges, so that the commit stays small.
const maxExactBytes = 256 << 10

// Plan is a prepared operation that deletes events, together with the readers that still need these events.
type Plan struct {
	// Losses lists the readers that still need at least one of the events to be deleted.
	Losses []Loss

	op   uint32
	body []byte
}

// Commit returns the commit that deletes the events and tells their readers.
func (p Plan) Commit(waiter uint64) []byte { return InternalCommit(p.op, p.body, waiter) }

// AsDependent returns the operation for StateMachine.Dependents. It purges the events at the given positions.
func (p Plan) AsDependent(purges []event.Position) Leftover {
	return Leftover{Op: p.op, Body: p.body, Purges: purges}
}

// PlanPurge is like PurgeCommit, but also finds the readers that still need the purged events. It returns the same
// errors as View.Losses.
func (v *View) PlanPurge(stream string, before event.Revision, through event.Position) (Plan, error) {
	return v.plan(ops.Purge, purgeBody(stream, before, through), Deletion{By: ByPurge, Stream: stream, To: through})
}

// PlanRetain prepares the deletion of all events before the given position, like RetainCommit. It also finds the
// readers that still need these events. It returns the same errors as View.Losses.
func (v *View) PlanRetain(first event.Position) (Plan, error) {
	return v.plan(ops.Retain, retainBody(first), Deletion{By: ByRetention, To: max(first, 1) - 1})
}

// PlanRules prepares the deletion of events by the given retention rules, like PassRulesCommit. It also finds the
// readers that still need these events. It lowers the Through of a rule that has too many events for one step. It
// returns the same errors as View.Losses.
func (v *View) PlanRules(due []Rule) (Plan, error) {
	types, err := v.typesOfSteps(due)
	if err != nil {
		return Plan{}, err
	}
	deletions := make([]Deletion, len(due))
	for i := range due {
		deletions[i] = due[i].deletion(0)
	}
	return v.plan(ops.PassRules, wire.AppendBytes(passRulesBody(due), 3, types), deletions...)
}

// AppendLosses finds the readers that still need events which the given deletion removes. It appends their list as
// field 4 to a state machine's encoded operation. Tx.TellLosses uses that list to notify the readers.
func (v *View) AppendLosses(body []byte, d Deletion) ([]byte, error) {
	p, err := v.plan(0, body, d)
	return p.body, err
}

func (v *View) plan(op uint32, body []byte, deletions ...Deletion) (Plan, error) {
	p := Plan{op: op, body: body}
	var list []byte
	for _, d := range deletions {
		losses, err := v.Losses(d)
		if err != nil {
			return Plan{}, err
		}
		for _, l := range losses {
			if l.Events > 0 {
				p.Losses = append(p.Losses, l)
			}
			if l.Key != nil {
				list = appendLoss(list, d, l, len(list) < maxExactBytes)
			}
		}
	}
	p.body = wire.AppendBytes(p.body, 4, list)
	return p, nil
}

func appendLoss(list []byte, d Deletion, l Loss, exact bool) []byte {
	for _, text := range [...]string{d.StreamPrefix, d.TypePrefix, l.machine, string(l.Key)} {
		list = wire.AppendText(list, text)
	}
	flags := uint64(0)
	if l.More {
		flags |= flagMore
	}
	if exact {
		flags |= flagRanges
	}
	for _, n := range [...]uint64{l.Events, flags, uint64(l.From), uint64(l.To)} {
		list = binary.AppendUvarint(list, n)
	}
	if exact {
		list = l.positions.Append(list)
	}
	return list
}

// readLoss reads the part of a reader's entry that follows the prefixes. It cuts the loss to the deleted range.
func readLoss(r *wire.Row, d Deletion) Loss {
	l := Loss{machine: string(r.Text()), Key: r.Text(), Events: r.Uvarint()}
	flags := r.Uvarint()
	l.More = flags&flagMore != 0
	l.From = max(event.Position(r.Uvarint()), d.From)
	l.To = min(event.Position(r.Uvarint()), d.To)
	if flags&flagRanges != 0 {
		l.positions = lost.ReadRanges(r).Within(l.From, l.To)
	} else {
		l.positions.Add(l.From, l.To)
	}
	return l
}

// TellLosses notifies readers that events which they still needed were deleted, by calling StateMachine.Lose. The
// encoded list of readers comes from field 4 of the operation. Each notice covers only the range that was actually
// deleted.
func (t *Tx) TellLosses(d Deletion, list []byte) error {
	c := t.applier
	r := wire.ReadRow(list)
	for r.More() {
		streams, types := string(r.Text()), string(r.Text())
		l := readLoss(&r, d)
		if streams != d.StreamPrefix || types != d.TypePrefix || l.From > l.To {
			continue
		}
		i, known := c.mux.byName[l.machine]
		if !known || c.mux.machines[i].Lose == nil {
			return fmt.Errorf("%w: a loss of the unknown machine %q", ErrUndecodable, l.machine)
		}
		if err := c.mux.machines[i].Lose(t.In(l.machine), d, l); err != nil {
			return fmt.Errorf("tell %s of a loss: %w", l.machine, fatalError{err})
		}
	}
	return r.Done(ErrUndecodable, "losses")
}

// tellLosses notifies readers that events which they still needed were deleted. It wraps Tx.TellLosses for this
// package's own operations, which have no Tx.
func (c *applier) tellLosses(d Deletion, list []byte) error {
	if len(list) == 0 {
		return nil
	}
	if c.overlay == nil {
		c.overlay = c.tx.Scratch()
	}
	return (&Tx{applier: c, tx: c.overlay}).TellLosses(d, list)
}
