package retention

import (
	"encoding/binary"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/queues"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// PinNeeds implements core.StateMachine.Needs. A pin is a position from which a run protects events from retention. A
// running run needs all events since its start, because its code may wait for any of them (../waits/lookback.go). An
// ended run needs only its history. In both cases a retention rule stops at the pin, so a rule that is already past the
// pin cannot affect the history.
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
	history := strings.HasPrefix(workflows.HistoryStream(string(r.ID)), q.StreamPrefix) && overlap(q.TypePrefix, workflows.HistoryPrefix)
	if r.Status == rows.StatusRunning || history {
		return p.Position, nil
	}
	return 0, nil
}

// overlap reports whether a name can begin with both prefixes.
func overlap(a, b string) bool { return strings.HasPrefix(a, b) || strings.HasPrefix(b, a) }

// PinOwner implements core.StateMachine.Owner. It names the run that protects events from retention with the pin p.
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

// voidSignals reports whether any void signals (../apply/carry.go) still wait for deletion. These are inbox entries of
// a run that does not exist and will never start.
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

// heirsOf returns the numbers of the runs that have not started yet, but whose inboxes already hold signals from a run
// that is about to continue as new.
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
