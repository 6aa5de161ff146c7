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

// PinNeeds implements core.StateMachine.Needs. An open run needs all events since it began, because its
// code may wait for any of them (../waits/lookback.go). A run that has ended needs its history. Either stops a
// rule at the pin, so a rule that has passed the pin ends nothing of the history.
func PinNeeds(v *core.View, p core.Pin, q log.Query) (event.Position, error) {
	if p.Name[0] == rows.KindBacklog { // it needs the rest, even if a rule has taken the beginning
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

// PinOwner implements core.StateMachine.Owner.
func PinOwner(v *core.View, p core.Pin) (core.Owner, error) {
	r, err := rows.ViewRun(v, rows.LastNumber(p.Name))
	if err != nil {
		return core.Owner{}, err
	}
	return core.Owner{Kind: "run", Name: string(r.ID), Read: core.Right{Verb: core.Read, Object: core.Workflows, Name: string(r.Type)}}, nil
}

// Leftovers implements core.StateMachine.Leftovers.
func Leftovers(v *core.View, _ event.Position) ([]core.Leftover, error) {
	if keys, err := queues.KeyLeftovers(v); len(keys) > 0 || err != nil {
		return keys, err
	}
	return voidSignals(v)
}

// voidSignals finds void signals (../apply/carry.go), until timers have removed
// them. They are the entries of a run that neither exists nor is to come.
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

// heirsOf returns the numbers of the runs to come that signals went ahead to.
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
