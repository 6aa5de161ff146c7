package engine

import (
	"cmp"
	"context"
	"slices"
	"time"
	"unique"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/repair"
)

// Only the history of a failed run says at which step it has failed. A new leader must count the failures quickly, so
// it does not read these histories. ListFailures reads them when somebody asks, and leaves the results in the index.

// One call of ListFailures reads at most maxHistoriesRead histories. After minHistoriesRead, it also stops when
// historiesTime is over, because the status of a cluster waits only briefly for the failures.
const (
	minHistoriesRead = 50
	maxHistoriesRead = 2000
	historiesTime    = 500 * time.Millisecond
)

// failurePlace says where a run has failed.
type failurePlace struct {
	step        string
	compensated bool
}

// knownPlace is a failurePlace that many runs share. The zero value means that the run's history is still unread.
type knownPlace = unique.Handle[failurePlace]

// stepTally counts the runs of some groups by the places at which they have failed.
type stepTally struct {
	counts map[string]map[knownPlace]uint64 // keyed by the id of the group
	unread map[string][]uint64              // some runs of each group whose places are unknown

	patience time.Duration // historiesTime, except in tests
}

func newStepTally() stepTally {
	return stepTally{counts: map[string]map[knownPlace]uint64{}, unread: map[string][]uint64{}, patience: historiesTime}
}

// addGroup counts the runs of a group. The caller holds the dispatcher's lock.
func (t stepTally) addGroup(g *failureGroup) {
	if g.state == run.FailureTimedOut || g.state == run.FailureUnfinished {
		return // No step's failure has ended these runs.
	}
	counts := map[knownPlace]uint64{}
	for _, r := range g.runs {
		if r.at != (knownPlace{}) {
			counts[r.at]++
		} else if len(t.unread[g.id]) < maxHistoriesRead {
			t.unread[g.id] = append(t.unread[g.id], r.number)
		}
	}
	t.counts[g.id] = counts
}

// read counts some of the runs whose places are unknown, and returns these places by run number. It begins with the
// smallest of the groups, so that one huge group does not delay all others.
func (t stepTally) read(view func() *core.View, groups []FailureGroup) map[uint64]knownPlace {
	v := view()
	defer v.Close()
	places := map[uint64]knownPlace{}
	budget, began := maxHistoriesRead, time.Now()
	for _, g := range slices.Backward(groups) {
		runs := t.unread[g.ID]
		runs = runs[:min(len(runs), budget)]
		budget -= len(runs)
		for _, number := range runs {
			if len(places) >= minHistoriesRead && time.Since(began) > t.patience {
				return places
			}
			step, compensated, err := repair.FailedAt(v, number)
			if err != nil {
				continue // The run has been deleted, or the journal is damaged, which has its own alarm.
			}
			places[number] = unique.Make(failurePlace{step, compensated})
			t.counts[g.ID][places[number]]++
		}
	}
	return places
}

// steps returns the counts of a group, the largest first.
func (t stepTally) steps(group string) (list []run.FailedStep) {
	for known, runs := range t.counts[group] {
		place := known.Value()
		list = append(list, run.FailedStep{Name: place.step, Runs: runs, Compensated: place.compensated})
	}
	slices.SortFunc(list, func(a, b run.FailedStep) int {
		if order := cmp.Or(cmp.Compare(b.Runs, a.Runs), cmp.Compare(a.Name, b.Name)); order != 0 {
			return order
		}
		if a.Compensated {
			return -1
		}
		return 1
	})
	return list
}

// rememberPlaces stores in the index where some failed runs have failed.
func (e *Engine) rememberPlaces(ctx context.Context, places map[uint64]knownPlace) error {
	if len(places) == 0 {
		return nil
	}
	_, err := e.withFailureIndex(ctx, func(x *failureIndex) {
		for number, place := range places {
			if g := x.groupOf[number]; g != nil {
				g.runs[g.place(number)].at = place
			}
		}
	})
	return err
}
