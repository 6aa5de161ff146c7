package deliveries

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/token"
)

// Return is the reason why a delivery is handed back.
type Return int

// These reasons have the values of router.Return, which explains them.
const (
	Unfinished Return = iota
	Failed
	Lost
	Rejected
	Afresh
)

// TakeOver acknowledges a delivery for another state machine; see router.Machine.TakeOver.
func (m *Machine) TakeOver(tx *core.Tx, settle []byte) (_ []byte, attempt int, _ error) {
	tx = tx.In(rows.Table)
	o, err := routerop.DecodeSettle(settle)
	if err != nil {
		return nil, 0, fmt.Errorf("%w: settle: %v", core.ErrUndecodable, err)
	}
	t, _ := token.Parse(o.Token) // m.settle, below, returns the error for a bad token.
	p, _, err := rows.GetPending(tx, t.Generation, o.Position)
	if err != nil {
		return nil, 0, err
	}
	taken := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, t.Generation), uint64(o.Position))
	taken = p.Failures.Append(taken)
	_, err = m.Settle(tx, o)
	return taken, p.Failures.Count + 1, err
}

// HandBack makes the event of a delivery pending again; see router.Machine.HandBack.
func (m *Machine) HandBack(tx *core.Tx, t []byte, why Return, reason string, delay time.Duration) (again bool, _ error) {
	tx = tx.In(rows.Table)
	generation, position, failed, err := rows.ParseTaken(bytes.Clone(t))
	if err != nil {
		return false, err
	}
	if why == Afresh {
		failed = rows.Failures{}
	}
	g, ok, err := rows.GetProgress(tx, generation)
	if !ok || err != nil {
		return false, err
	}
	g.Name = bytes.Clone(g.Name) // Copy the name, because it points into a row that is about to change.
	if err := rows.LowerPin(tx, generation, &g, position); err != nil {
		return false, err
	}
	rows.PutProgress(tx, generation, &g)
	c := &pendingUpdate{Machine: m, tx: tx, generation: generation, position: position, pending: rows.Pending{Failures: failed}, verb: routerop.VerbNak}
	if err := rows.PutPending(tx, generation, position, &c.pending); err != nil {
		return false, err
	}
	tx.Note(note.Returned{Generation: generation, Position: position, Attempts: failed.Count})
	o := routerop.Settle{Name: g.Name, Reason: []byte(reason), Delay: int64(delay), Delayed: delay > 0}
	switch why {
	case Unfinished, Afresh:
		return true, nil
	case Rejected:
		c.verb = routerop.VerbPark
		c.addFailure(o.Reason)
		return false, c.giveUpAs(g.Name)
	case Lost:
		c.verb, o.Delayed = routerop.VerbLost, failed.Count == 0 // If this is the first failure, retry without a delay.
	}
	gone, err := c.nak(&o)
	return !gone, err
}
