package core

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// Apply does not read the journal. So the node that proposes a deletion finds its losses, and the commit
// carries them in field 4 of its operation:
//
//	texts: prefix of streams, prefix of types, machine, key | uvarints: events, more, from, to | …
//
// The prefixes identify the retention rule. Apply notifies the readers in the same commit that deletes the events, so a
// crash cannot lose the notice. A reader that starts between the search and the commit is treated as if it started
// after the commit.

// Plan is a deletion that is ready to be proposed.
type Plan struct {
	// Losses lists the readers that lose at least one event.
	Losses []Loss

	op   uint32
	body []byte
}

// Commit returns the commit that deletes the events and tells their readers.
func (p Plan) Commit(waiter uint64) []byte { return InternalCommit(p.op, p.body, waiter) }

// PlanPurge is like PurgeCommit, but also finds the losses. It returns the same errors as Losses.
func (v *View) PlanPurge(stream string, before event.Revision, through event.Position) (Plan, error) {
	return v.plan(ops.Purge, purgeBody(stream, before, through), Deletion{By: ByPurge, Stream: stream, To: through})
}

// PlanRetain is like RetainCommit, but also finds the losses. It returns the same errors as Losses.
func (v *View) PlanRetain(first event.Position) (Plan, error) {
	return v.plan(ops.Retain, retainBody(first), Deletion{By: ByRetention, To: max(first, 1) - 1})
}

// PlanRules is like PassRulesCommit, but also finds the losses. It returns the same errors as Losses.
func (v *View) PlanRules(due []Rule) (Plan, error) {
	deletions := make([]Deletion, len(due))
	for i := range due {
		deletions[i] = due[i].deletion(0)
	}
	return v.plan(ops.PassRules, passRulesBody(due), deletions...)
}

// AppendLosses appends the losses of a deletion as field 4 to a machine's operation, for Tx.TellLosses.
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
				list = appendLoss(list, d, l)
			}
		}
	}
	if v.Feature >= feature.TellLosses {
		p.body = wire.AppendBytes(p.body, 4, list)
	}
	return p, nil
}

func appendLoss(list []byte, d Deletion, l Loss) []byte {
	for _, text := range [...]string{d.StreamPrefix, d.TypePrefix, l.machine, string(l.Key)} {
		list = wire.AppendText(list, text)
	}
	more := uint64(0)
	if l.More {
		more = 1
	}
	for _, n := range [...]uint64{l.Events, more, uint64(l.From), uint64(l.To)} {
		list = binary.AppendUvarint(list, n)
	}
	return list
}

// TellLosses calls StateMachine.Lose for each loss in list, which is field 4 of the operation. It limits each loss to
// the range that d actually deleted.
func (t *Tx) TellLosses(d Deletion, list []byte) error {
	c := t.core
	r := wire.ReadRow(list)
	for r.More() {
		streams, types := string(r.Text()), string(r.Text())
		l := Loss{machine: string(r.Text()), Key: r.Text(), Events: r.Uvarint(), More: r.Uvarint() != 0}
		l.From = max(event.Position(r.Uvarint()), d.From)
		l.To = min(event.Position(r.Uvarint()), d.To)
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

// tellLosses is TellLosses within one of the cluster's own operations.
func (c *State) tellLosses(d Deletion, list []byte) error {
	if len(list) == 0 {
		return nil
	}
	if c.overlay == nil {
		c.overlay = c.tx.Scratch()
	}
	return (&Tx{core: c, tx: c.overlay}).TellLosses(d, list)
}
