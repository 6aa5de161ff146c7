package cron

import (
	"bytes"
	"fmt"
	"iter"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// Schedule is a schedule as the state has it. Times are in nanoseconds since 1970.
type Schedule struct {
	Name        string
	Wire        []byte // the edri.v1.ScheduleSpec as it came
	Incarnation uint64
	Revision    uint64
	Created     int64
	Actor       string // principal who has given it its spec; empty: nobody with a name
	Paused      bool
	Note        string
	Ended       bool
	Next, Due   int64 // 0: not worked out, or none
	Through     int64
	Left        uint64
	Counters
	Running, Buffered int
	Backfills         []Backfill // that are under way

	spec       Spec
	changed    bool // there are earlier specs
	unanswered bool // the request that ended last has expired without a response
	// PausedBy is the principal who has paused it; empty: nobody with a name.
	PausedBy string
}

// Backfill is one that is under way. Its times up to Through are dealt with.
type Backfill struct {
	Batch       uint64
	Through, To int64
}

// ScheduleOf returns the schedule of a name, or *event.Error not_found.
func ScheduleOf(v *core.View, name string) (Schedule, error) {
	row, err := v.Get(machineName, nameKey(name))
	if err != nil {
		return Schedule{}, err
	}
	if row == nil {
		return Schedule{}, event.Errorf(event.CodeNotFound, "schedule %q does not exist", name)
	}
	return readSchedule(v, name, row)
}

// Schedules yields the schedules whose names begin with prefix and come after the name
// after, in the order of their bytes. The sequence ends with an error.
func Schedules(v *core.View, prefix, after string) iter.Seq2[Schedule, error] {
	lo := nameKey(prefix)
	if after >= prefix && after != "" {
		lo = append(nameKey(after), 0)
	}
	return func(yield func(Schedule, error) bool) {
		it := v.Scan(machineName, lo, []byte{kindSchedule + 1}, false)
		defer it.Close()
		for it.Next() {
			name := string(it.Key()[1:])
			if !strings.HasPrefix(name, prefix) {
				break
			}
			s, err := readSchedule(v, name, it.Value())
			if !yield(s, err) || err != nil {
				return
			}
		}
		if err := it.Err(); err != nil {
			yield(Schedule{}, err)
		}
	}
}

func readSchedule(v *core.View, name string, row []byte) (Schedule, error) {
	d, err := parseDefinition(bytes.Clone(row))
	if err != nil {
		return Schedule{}, err
	}
	row, err = v.Get(machineName, numberKey(kindState, d.incarnation))
	if err != nil {
		return Schedule{}, err
	}
	s, err := parseState(row)
	if err != nil {
		return Schedule{}, fmt.Errorf("schedule %q: %w", name, err)
	}
	out := Schedule{
		Name: name, Actor: string(d.actor), Wire: d.spec, Incarnation: d.incarnation, Revision: s.revision, Created: d.created,
		Paused: s.paused, PausedBy: s.pausedBy, Note: string(s.note), Ended: s.ended, Next: s.next, Due: s.due, Through: s.through,
		Left: s.left, Counters: s.Counters, Buffered: int(s.buffered), changed: s.changed, unanswered: s.unanswered,
	}
	if out.spec, err = storedSpec(d.spec); err != nil {
		return Schedule{}, err
	}
	for _, kind := range [...]byte{kindRunning, kindMadeUp} {
		n, err := countRows(v, kind, d.incarnation)
		if err != nil {
			return Schedule{}, err
		}
		out.Running += n
	}
	backfills, err := backfillsOf(v, d.incarnation)
	for _, b := range backfills {
		out.Backfills = append(out.Backfills, Backfill{Batch: b.batch, Through: b.cursor, To: b.to})
	}
	return out, err
}

// IsBehind reports whether a schedule has yet to fire for a time before the given one. After an outage, the timers
// wait for such fires.
func (m *Machine) IsBehind(v *core.View, before int64) (bool, error) {
	if v.Feature < feature.OrderedFires {
		return false, nil
	}
	it := v.Scan(machineName, []byte{kindState}, []byte{kindState + 1}, false)
	defer it.Close()
	for it.Next() {
		s, err := parseState(it.Value())
		if err != nil {
			return false, err
		}
		if !s.paused && !s.ended && s.due < before { // due is 0 until the leader has worked it out
			return true, nil
		}
	}
	return false, it.Err()
}

func countRows(v *core.View, kind byte, incarnation uint64) (n int, err error) {
	it := v.Scan(machineName, numberKey(kind, incarnation), numberKey(kind, incarnation+1), false)
	defer it.Close()
	for it.Next() {
		n++
	}
	return n, it.Err()
}

// backfillsOf returns the backfills of a schedule that are under way, the oldest first.
func backfillsOf(v *core.View, incarnation uint64) ([]openBackfill, error) {
	it := v.Scan(machineName, numberKey(kindBackfill, incarnation), numberKey(kindBackfill, incarnation+1), false)
	defer it.Close()
	var list []openBackfill
	for it.Next() {
		b, err := parseBackfill(it.Value())
		if err != nil {
			return nil, err
		}
		list = append(list, openBackfill{second(it.Key()), b})
	}
	return list, it.Err()
}

// Preview returns the times after another at which the schedule fires, up to n. Its
// limit is not counted.
func (s *Schedule) Preview(after int64, n int) ([]int64, error) {
	return preview(&s.spec, s.Created, after, n)
}

// Preview returns the times after another at which a schedule of this spec would fire
// that is made at that time, up to n.
func (s *Spec) Preview(after int64, n int) ([]int64, error) { return preview(s, after, after, n) }

func preview(s *Spec, created, after int64, n int) ([]int64, error) {
	p, err := newPlan(s, time.Unix(0, created))
	if err != nil {
		return nil, err
	}
	var list []int64
	for t := time.Unix(0, after); len(list) < n; {
		next, ok := p.next(t)
		if !ok {
			break
		}
		list = append(list, next.UnixNano())
		t = next
	}
	return list, nil
}
