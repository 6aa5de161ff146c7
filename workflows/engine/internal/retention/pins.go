package retention

import (
	"encoding/binary"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/queues"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// PinNeeds tells retention where to stop, so that a run keeps the events that it needs. The pin is the position of the
// first such event. PinNeeds implements core.StateMachine.Needs.
//
// A run needs its history, also between its deletion and the sweep. An open run also needs its output, and the events
// that it may wait for (WaitsNeed). If it began before feature.NarrowRunHolds, it needs all events since its start. The
// cluster's limits stop at every pin.
//
// A retention rule that affects the history stops at the pin. So a rule that is already past the pin is harmless.
func PinNeeds(v *core.View, p core.Pin, q log.Query) (event.Position, error) {
	backlog, passed := p.Name[0] == rows.KindBacklog, p.Position < q.From
	if p.Name[0] == rows.KindDeleted {
		if passed || !hasHistory(q, p.Name[1:]) {
			return 0, nil
		}
		return p.Position, nil
	}
	output := v.Feature >= feature.NarrowRunHolds && overlap(q.StreamPrefix, runoutput.StreamPrefix) &&
		(strings.HasPrefix(runoutput.TypePart, q.TypePrefix) || strings.HasPrefix(runoutput.TypeDone, q.TypePrefix))
	if passed && !backlog && !output {
		return 0, nil
	}
	r, err := rows.ViewRun(v, rows.LastNumber(p.Name))
	if err != nil {
		return 0, err
	}
	before, err := v.LastBeforeNarrowHolds()
	if err != nil {
		return 0, err
	}
	all := v.Feature < feature.NarrowRunHolds || r.Pin <= before || q.StreamPrefix == "" && q.TypePrefix == ""
	switch {
	case backlog && all:
		// This pin protects events from before the run's start, which the run may still read. The run needs the
		// remaining events even if a retention rule has deleted the first events.
		return max(p.Position, q.From), nil
	case backlog:
		return 0, nil
	case !passed && (hasHistory(q, r.ID) || all && r.Status == rows.StatusRunning):
		return p.Position, nil
	case output && r.Status == rows.StatusRunning:
		return firstOutput(v, r, q)
	}
	return 0, nil
}

// hasHistory reports whether a rule's query may select history events of an id.
func hasHistory(q log.Query, id []byte) bool {
	return strings.HasPrefix(run.HistoryStream(string(id)), q.StreamPrefix) && overlap(q.TypePrefix, run.HistoryPrefix)
}

// firstOutput returns the first event of a query in the stream of a run's output, since the run's start.
func firstOutput(v *core.View, r *rows.Run, q log.Query) (event.Position, error) {
	head, err := v.Stream(run.OutputStream(string(r.ID)))
	if event.CodeOf(err) == event.CodeNotFound {
		return 0, nil
	}
	q, overlap := q.Within(log.Query{Stream: head.Name, From: r.Pin, To: head.Position})
	if q.From = max(q.From, v.Journal().Begin(q)); err != nil || !overlap || q.From > q.To {
		return 0, err
	}
	records := v.Journal().Read(q)
	defer records.Close()
	if records.Next() {
		return records.Record().Position, nil
	}
	return 0, records.Err()
}

// WaitsNeed implements core.StateMachine.NeedsTogether. It finds the first event of a type that an open run waits for,
// or has waited for.
func WaitsNeed(v *core.View, q log.Query) (_ event.Position, pin []byte, _ error) {
	if v.Feature < feature.NarrowRunHolds {
		return 0, nil, nil
	}
	p, number, err := waits.FirstAwaited(v, q)
	if number != 0 {
		pin = rows.NumberKey(rows.KindRun, number)
	}
	return p, pin, err
}

// OldestHolder returns the first open run that already kept the cluster's limits from deleting an event at a time, or
// nil. For the limits on size and number, it is enough that the event was stored by then.
func OldestHolder(v *core.View, at int64) (*rows.Run, error) {
	wanted, err := v.Wanted(at)
	if wanted <= v.Mark.First || err != nil {
		return nil, err
	}
	young, err := v.Journal().Since(at)
	if err != nil {
		return nil, err
	}
	for p, err := range v.Pins(rows.Table, core.Pin{}, min(wanted, young)) {
		if err != nil {
			return nil, err
		}
		if p.Name[0] == rows.KindDeleted {
			continue
		}
		if r, err := rows.ViewRun(v, rows.LastNumber(p.Name)); err != nil || r.Status == rows.StatusRunning {
			return r, err
		}
	}
	return nil, nil
}

// overlap reports whether a name can begin with both prefixes.
func overlap(a, b string) bool { return strings.HasPrefix(a, b) || strings.HasPrefix(b, a) }

// PinOwner names the run that has set a pin. A pin keeps retention from deleting the events from some position on.
// PinOwner implements core.StateMachine.Owner.
func PinOwner(v *core.View, p core.Pin) (core.Owner, error) {
	if p.Name[0] == rows.KindDeleted {
		id := string(p.Name[1:])
		return core.Owner{Kind: "run", Name: id, Read: core.Right{Verb: core.Read, Object: core.Streams, Name: run.HistoryStream(id)}}, nil
	}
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
