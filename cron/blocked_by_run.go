package cron

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/edri-io/edri/core"
)

// Held is a schedule that does not fire while a run of it goes on. The zero Held: there is none.
type Held struct {
	Schedule string
	// Fires reports whether a fire is left out or waits because of the run.
	Fires bool
	// Next is the first time after that for which the run was started; 0: there is none.
	Next int64
}

// IsOfSchedule reports whether a schedule has started a run, which is named by its chain and has not ended.
func IsOfSchedule(v *core.View, chain uint64) (bool, error) {
	row, err := v.Get(machineName, run{actionStart, chain}.key())
	return row != nil, err
}

// HeldBy returns the schedule that a run holds up. The run is named by its chain and the time for which
// it was started.
func HeldBy(v *core.View, chain uint64, scheduled int64) (Held, error) {
	r := run{actionStart, chain}
	row, err := v.Get(machineName, r.key())
	if row == nil || err != nil {
		return Held{}, err
	}
	of, err := parseOwner(row)
	if err != nil {
		return Held{}, err
	}
	if row, err = v.Get(machineName, numberKey(kindState, of.incarnation)); row == nil || err != nil {
		return Held{}, err // the schedule was removed
	}
	state, err := parseState(row)
	if err != nil {
		return Held{}, fmt.Errorf("schedule %d: %w", of.incarnation, err)
	}
	s, err := ScheduleOf(v, string(state.name))
	if err != nil {
		return Held{}, err
	}
	if s.spec.overlap == overlapAllow {
		return Held{}, nil
	}
	held := Held{Schedule: s.Name, Fires: s.Buffered > 0}
	if of.batch != 0 {
		backfills, err := backfillsOf(v, s.Incarnation)
		for _, b := range backfills {
			held.Fires = held.Fires || b.batch == of.batch && b.waits
		}
		return held, err
	}
	if s.Paused || held.Fires {
		return held, nil
	}
	// A schedule that this node cannot read does not fire while it leads, whatever runs.
	if times, err := s.Preview(scheduled, 1); err == nil && len(times) > 0 {
		held.Next = times[0]
		held.Fires = held.Next <= s.Through
	}
	return held, nil
}

// WouldOverlap reports whether a retry or reset of an ended run would break the overlap policy of the run's schedule,
// because another run of that schedule is in progress. It ignores backfills, and runs with a fixed id, which cannot
// overlap.
func WouldOverlap(v *core.View, id string, chain uint64) (bool, error) {
	if inProgress, err := IsOfSchedule(v, chain); inProgress || err != nil {
		return false, err
	}
	for part := range strings.SplitSeq(id, "/") { // a default id has the schedule's incarnation
		incarnation, err := strconv.ParseUint(part, 10, 64)
		if err != nil {
			continue
		}
		row, err := v.Get(machineName, numberKey(kindState, incarnation))
		if err != nil {
			return false, err
		}
		if row == nil {
			continue
		}
		state, err := parseState(row)
		if err != nil {
			return false, err
		}
		rest, ok := strings.CutPrefix(id, runPrefix(string(state.name))+part+"/")
		if !ok || strings.HasPrefix(rest, kindBackfilled.String()) {
			continue
		}
		s, err := ScheduleOf(v, string(state.name))
		if err != nil || s.spec.overlap == overlapAllow {
			return false, err
		}
		open, err := firstRunning(v, incarnation)
		return open != run{}, err
	}
	return false, nil
}

// firstRunning returns the first of the runs of a schedule that have not ended.
func firstRunning(v *core.View, incarnation uint64) (r run, err error) {
	it := v.Scan(machineName, numberKey(kindRunning, incarnation), numberKey(kindRunning, incarnation+1), false)
	defer it.Close()
	if it.Next() {
		r = runOf(it.Key())
	}
	return r, it.Err()
}
