package deliveries

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/subconfig"
)

// skippedType is the type of the event that says which pending event a person has skipped, and why.
const skippedType = "edri.subscription.skipped"

// ChangePending executes change_pending, by which an operator skips a pending event or retries it at once. If a member
// acknowledges the event while an operator skips it, the first operation in the Raft log wins.
func (m *Machine) ChangePending(tx *core.Tx, o routerop.ChangePending) ([]byte, error) {
	s, err := rows.MustSubscription(tx, o.Name)
	if err != nil {
		return nil, err
	}
	config, err := subconfig.Applied(o.Name, s.Config)
	if err != nil {
		return nil, err
	}
	g, _, err := rows.GetProgress(tx, s.Generation)
	if err != nil {
		return nil, err
	}
	p, ok, err := rows.GetPending(tx, s.Generation, o.Position)
	if err != nil {
		return nil, err
	}
	c := &pendingUpdate{Machine: m, tx: tx, generation: s.Generation, position: o.Position, pending: p, verb: routerop.VerbSkip}
	switch {
	case !ok && o.Position > g.Cursor:
		return nil, event.Errorf(event.CodeNotFound, "position %d is not pending: the cursor of subscription %q is at %d", o.Position, o.Name, g.Cursor)
	case !ok || p.Done:
		return nil, event.Errorf(event.CodeNotFound, "position %d is not pending in subscription %q: it is done, a dead letter, or not selected", o.Position, o.Name)
	case o.Skip:
		tx.Note(note.Skipped{Generation: s.Generation, Position: o.Position})
		if err := c.done(g.Trimmed); err != nil {
			return nil, err
		}
		tx.Settles(o.Position)
		if err := announce(tx, &config, skippedType, dismissedData(config.Name, []event.Position{o.Position}, o.Reason)); err != nil {
			return nil, fmt.Errorf("append what was skipped: %w", err)
		}
	case p.Due == 0:
		return nil, event.Errorf(event.CodeCheckFailed, "position %d does not wait for a retry: a member has it, or gets it when its turn comes", o.Position)
	default:
		c.cancel()
		if err := m.endWait(tx, timers.Timer{Due: p.Due, Number: p.Timer}, s.Generation, o.Position); err != nil {
			return nil, err
		}
	}
	return changed(s.Generation, false), nil
}

// ActOnPending describes a skip or a retry for the audit log.
func ActOnPending(o routerop.ChangePending) core.Act {
	if o.Skip {
		return Act("skipped", o.Name)
	}
	return Act("retried", o.Name)
}
