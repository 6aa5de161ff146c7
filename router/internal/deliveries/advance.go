package deliveries

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/requests"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

const (
	// KeptDone is how long the router remembers a finished event, measured in positions behind the subscription's
	// cursor. If a member acknowledges the event again within that range, it learns which commit finished the event.
	KeptDone = 10_000
	// The router deletes the rows of finished events in batches, once at least TrimStep positions are due. To limit the
	// work, one operation examines at most TrimStep events, plus two for each new pending event.
	TrimStep = 1000
)

// Advance moves a subscription's cursor forward. It stores the matching events that the cursor passes as pending.
func (m *Machine) Advance(tx *core.Tx, o routerop.Advance) ([]byte, error) {
	g, ok, err := rows.GetProgress(tx, o.Generation)
	if !ok || err != nil || g.Cursor != o.From {
		return nil, err
	}
	// Copy the name, because it points into a row that is about to change.
	g.Name = append(make([]byte, 0, len(g.Name)), g.Name...)
	if err := deleteRematchedDead(tx, &g, &o); err != nil {
		return nil, err
	}
	list, err := o.Events()
	if err != nil {
		return nil, routerop.LeaderError("advance", err)
	}
	if err := rows.AddPending(tx, o.Generation, g.Cursor, list); err != nil {
		return nil, err
	}
	g.Cursor = o.To
	if err := trim(tx, o.Generation, &g, 2*len(list)+TrimStep); err != nil {
		return nil, err
	}
	rows.PutProgress(tx, o.Generation, &g)
	tx.Note(note.Advanced{Generation: o.Generation, To: o.To})
	return nil, nil
}

// deleteRematchedDead keeps an event from being both pending and a dead letter. After a backward seek, the cursor
// passes old events again. If the operation makes such an event pending, its dead letter is deleted. Other dead letters
// are kept.
func deleteRematchedDead(tx *core.Tx, g *rows.Progress, o *routerop.Advance) error {
	if g.LastOldDead == 0 {
		return nil
	}
	s, err := rows.OwnSubscription(tx, g.Name)
	if err != nil {
		return err
	}
	err = routerop.UnpackPositions(o.Positions, o.From, o.To, func(p event.Position) error {
		if p > g.LastOldDead {
			return nil
		}
		row, err := tx.Get(rows.EventKey(rows.KindDead, s.ID, p))
		if row == nil || err != nil {
			return err
		}
		rows.DeleteDead(tx, s.ID, p)
		return requests.ClearUnanswered(tx, s.ID, p)
	})
	if err != nil {
		return routerop.LeaderError("advance", err)
	}
	if o.To >= g.LastOldDead {
		g.LastOldDead = 0
	}
	return nil
}

// trim deletes the rows of finished events that are far behind the subscription's cursor. It examines at most the given
// number of events. The next call continues where this call stopped.
func trim(tx *core.Tx, generation uint64, g *rows.Progress, limit int) error {
	if g.Cursor < g.Trimmed+KeptDone+TrimStep {
		return nil
	}
	end := g.Cursor - KeptDone
	it := rows.ScanEvents(tx, generation, g.Trimmed, end)
	defer it.Close()
	var done []event.Position
	for ; limit > 0 && it.Next(); limit-- {
		if it.Done {
			done = append(done, it.Position)
		}
		g.Trimmed = it.Position + 1
	}
	if err := it.Err(); err != nil {
		return err
	}
	if limit > 0 {
		g.Trimmed = end
	}
	return rows.DeletePending(tx, generation, done...)
}

// Checkpoint moves the cursors of subscriptions over positions that had no matching event. It also lets retention
// delete the events that these subscriptions no longer need.
func (m *Machine) Checkpoint(tx *core.Tx, moves []routerop.Move) ([]byte, error) {
	for _, o := range moves {
		g, ok, err := rows.GetProgress(tx, o.Generation)
		if err != nil {
			return nil, err
		}
		if !ok || g.Cursor != o.From {
			continue
		}
		// Copy the name, because it points into a row that is about to change.
		g.Name = append(make([]byte, 0, len(g.Name)), g.Name...)
		was := g
		g.Cursor = o.To
		if o.To >= g.LastOldDead {
			g.LastOldDead = 0
		}
		if err := trim(tx, o.Generation, &g, TrimStep); err != nil {
			return nil, err
		}
		if err := rows.MovePin(tx, o.Generation, &g); err != nil {
			return nil, err
		}
		if g.Cursor != was.Cursor || g.Trimmed != was.Trimmed || g.Pin != was.Pin {
			rows.PutProgress(tx, o.Generation, &g)
		}
		if o.To != o.From {
			tx.Note(note.Advanced{Generation: o.Generation, To: o.To})
		}
	}
	return nil, nil
}
