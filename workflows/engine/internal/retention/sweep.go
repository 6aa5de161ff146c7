package retention

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// Sweep plans the purges of deleted runs' data on the leader. It goes round through the due families, so that those
// for which it must wait do not delay the others. The zero value is ready.
type Sweep struct {
	from    event.Position // the first position of the family with which the next batch begins
	late    lateOutput
	isSwept bool // the round has passed the last family, and late output is next
}

// batched has the events of a family that fit into a batch.
type batched struct {
	first     event.Position
	positions []event.Position
	types     core.LastOfTypes
	whole     bool
}

// Next returns the body of the next purge_run_data, or nil if a batch has nothing to purge yet. It also reports whether
// more batches follow in this round. The current time (now) is in nanoseconds since 1970.
func (s *Sweep) Next(v *core.View, now int64) (body []byte, more bool, err error) {
	if s.isSwept {
		s.isSwept = false // the families have their turn between the batches of a long search
		return s.late.next(v, now)
	}
	body, more, err = s.nextFamilies(v, now)
	s.isSwept = !more
	return body, err == nil, err
}

func (s *Sweep) nextFamilies(v *core.View, now int64) (body []byte, more bool, err error) {
	batch, next, err := readBatch(v, s.from)
	if err != nil {
		return nil, false, err
	}
	s.from = next
	o, losses, err := planBatch(v, batch)
	if len(losses) > 0 && err == nil {
		if batch, err = withoutHeld(v, batch, now); err == nil {
			o, _, err = planBatch(v, batch)
		}
	}
	if len(batch) == 0 || err != nil {
		return nil, next != 0, err
	}
	if last := batch[len(batch)-1]; !last.whole {
		s.from = last.first
	}
	return o.encode(), s.from != 0, nil
}

// readBatch searches the due families from a position on. It returns where to go on, or 0 after the last family.
func readBatch(v *core.View, from event.Position) (batch []batched, next event.Position, _ error) {
	it := v.Scan(rows.Table, familyKey(familyDue, from), checkedKey, false)
	defer it.Close()
	for room := core.MaxPurgeList; it.Next(); {
		f, err := parseFamily(it.Key(), it.Value())
		if err != nil {
			return nil, 0, err
		}
		if room <= 0 {
			return batch, f.first, nil
		}
		search := newDataSearch(v, f, core.MaxPurgeList)
		positions, err := search.all()
		if err != nil {
			return nil, 0, err
		}
		whole := !search.partial && len(positions) <= room
		if !whole && len(batch) > 0 {
			return batch, f.first, nil
		}
		batch = append(batch, batched{f.first, positions[:min(len(positions), room)], search.types, whole})
		room -= max(len(positions), 1)
	}
	return batch, 0, it.Err()
}

func planBatch(v *core.View, batch []batched) (o Purge, losses []core.Loss, err error) {
	var positions []event.Position
	types := core.LastOfTypes{}
	for _, b := range batch {
		positions = append(positions, b.positions...)
		for typ, last := range b.types {
			types[typ] = max(types[typ], last)
		}
		if b.whole {
			o.done = append(o.done, uint64(b.first))
		}
	}
	o.types = types.Encode()
	o.list, losses, err = v.PurgeList(positions)
	return o, losses, err
}

// withoutHeld leaves out the families with an event that a reader, such as a subscription, needs and may still hold.
func withoutHeld(v *core.View, batch []batched, now int64) (free []batched, _ error) {
	for _, b := range batch {
		held, err := IsHeld(v, b.positions, now)
		if err != nil {
			return nil, err
		}
		if !held {
			free = append(free, b)
		}
	}
	return free, nil
}

// IsHeld reports whether a reader, such as a subscription, needs one of some events and may still hold it.
func IsHeld(v *core.View, positions []event.Position, now int64) (bool, error) {
	losses, err := v.Losses(core.SingleEvents(positions))
	if err != nil {
		return false, err
	}
	for _, l := range losses {
		l.From = l.To // the youngest event is held longest
		if held, err := v.Holds(l, now); held && l.Events > 0 || err != nil {
			return true, err
		}
	}
	return false, nil
}
