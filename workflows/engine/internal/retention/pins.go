package retention

import (
	"encoding/binary"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/queues"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// PinNeeds tells retention where to stop, so that a run keeps the events that it needs. The pin is the position of the
// first such event. PinNeeds implements core.StateMachine.Needs.
//
// A running run needs all events since its start, because its code may wait for any of them (../waits/lookback.go). An
// ended run needs only its history.
//
// A retention rule that affects the history stops at the pin. So a rule that is already past the pin is harmless.
func PinNeeds(v *core.View, p core.Pin, q log.Query) (event.Position, error) {
	// This pin protects events from before the run's start, which the run may still read. The run needs the remaining
	// events even if a retention rule has deleted the first events.
	if p.Name[0] == rows.KindBacklog {
		return max(p.Position, q.From), nil
	}
	if p.Position < q.From {
		return 0, nil
	}
	r, err := rows.ViewRun(v, rows.LastNumber(p.Name))
	if err != nil {
		return 0, err
	}
	history := strings.HasPrefix(run.HistoryStream(string(r.ID)), q.StreamPrefix) && overlap(q.TypePrefix, run.HistoryPrefix)
	if r.Status == rows.StatusRunning || history {
		return p.Position, nil
	}
	return 0, nil
}

// overlap reports whether a name can begin with both prefixes.
func overlap(a, b string) bool { return strings.HasPrefix(a, b) || strings.HasPrefix(b, a) }

// PinOwner names the run that has set a pin. A pin keeps retention from deleting the events from some position on.
// PinOwner implements core.StateMachine.Owner.
func PinOwner(v *core.View, p core.Pin) (core.Owner, error) {
	r, err := rows.ViewRun(v, rows.LastNumber(p.Name))
	if err != nil {
		return core.Owner{}, err
	}
	return core.Owner{Kind: "run", Name: string(r.ID), Read: core.Right{Verb: core.Read, Object: core.Workflows, Name: string(r.Type)}}, nil
}

// Leftovers implements core.StateMachine.Leftovers. It finds rows that still hold deleted data, for which an erasure
// must wait.
func Leftovers(v *core.View, _ event.Position) ([]core.Leftover, error) {
	if keys, err := queues.KeyLeftovers(v); len(keys) > 0 || err != nil {
		return keys, err
	}
	return voidSignals(v)
}

// voidSignals reports whether signals are still stored for a run that will never start. An erasure must wait until a
// timer has deleted them (../apply/carry.go).
func voidSignals(v *core.View) ([]core.Leftover, error) {
	heirs, err := heirsOf(v)
	if err != nil {
		return nil, err
	}
	it := v.Scan(rows.Table, []byte{rows.KindEntry}, []byte{rows.KindEntry + 1}, false)
	defer it.Close()
	for last := uint64(0); it.Next(); {
		number := binary.BigEndian.Uint64(it.Key()[1:])
		if number == last || heirs[number] {
			continue
		}
		last = number
		if row, err := v.Get(rows.Table, rows.NumberKey(rows.KindRun, number)); row == nil || err != nil {
			return []core.Leftover{{}}, err
		}
	}
	return nil, it.Err()
}

// heirsOf returns the numbers of the future runs for which signals are already stored. A run stores such signals for
// its successor just before it continues as new.
func heirsOf(v *core.View) (map[uint64]bool, error) {
	it := v.Scan(rows.Table, []byte{rows.KindCarry}, []byte{rows.KindCarry + 1}, false)
	defer it.Close()
	heirs := map[uint64]bool{}
	for it.Next() {
		c, err := rows.ParseCarry(it.Value())
		if err != nil {
			return nil, err
		}
		heirs[c.Heir] = true
	}
	return heirs, it.Err()
}
