package engine

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/cron"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

const (
	// maxHeld limits how many paused runs one alarm check examines to see whether they block their schedules.
	maxHeld = 1000
	// heldCheckInterval is how long the leader waits before it checks again whether a paused run blocks its schedule.
	// It checks earlier if the schedule is due sooner.
	heldCheckInterval = time.Minute
)

// heldBy caches the facts needed to find the schedule that started a paused run. That schedule may be unable to fire
// until the run ends.
type heldBy struct {
	known     bool
	chain     uint64
	scheduled int64 // the run's scheduled time, or else its start time; 0 if no schedule started it
}

// heldTroubles finds the schedules that cannot fire because one of their runs is paused. This includes runs that a
// person paused, because the person may have forgotten them.
func (d *dispatcher) heldTroubles(v *core.View, now int64, add adder) error {
	runs, err := d.pausedOfSchedules(v)
	if err != nil {
		return err
	}
	for _, number := range runs {
		p := d.troubles.paused[number]
		held, err := cron.HeldBy(v, p.held.chain, p.held.scheduled)
		if err != nil {
			return err
		}
		if held.Schedule == "" {
			continue
		}
		// Poll, because the engine is not notified when the schedule is due or is changed.
		again := now + int64(heldCheckInterval)
		if held.Fires || held.Next != 0 {
			again = min(again, max(held.Next, now+int64(alarmInterval)))
		}
		d.troubles.alarmCheck.at(again, alarmInterval)
		if !held.Fires {
			continue
		}
		add(troubleAlarm+p.of.Type+": schedule "+held.Schedule, number, 1, func(run string) core.PrivateAlarm {
			what := "schedule " + held.Schedule + " does not fire as long as its run"
			return core.PrivateAlarm{
				Text:   fmt.Sprintf("%s %s is paused: %s says why; resume or terminate the run", what, run, shell.Edri("workflow show", run)),
				Object: core.Workflows, Name: p.of.Type, Public: what + " is paused",
			}
		})
	}
	return nil
}

// pausedOfSchedules returns the paused runs that schedules have started, oldest first.
func (d *dispatcher) pausedOfSchedules(v *core.View) (runs []uint64, err error) {
	looked := 0
	for number, p := range d.troubles.paused {
		if !p.held.known {
			looked++
			if looked > maxSurveyed {
				d.troubles.alarmCheck.changed(alarmInterval)
				continue
			}
			if p.held, err = heldByRun(v, number); err != nil {
				return nil, err
			}
			d.troubles.paused[number] = p
		}
		if p.held.scheduled != 0 {
			runs = append(runs, number)
		}
	}
	slices.Sort(runs)
	return runs[:min(len(runs), maxHeld)], nil
}

func heldByRun(v *core.View, number uint64) (heldBy, error) {
	r, err := rows.ViewRun(v, number)
	if event.CodeOf(err) == event.CodeNotFound {
		return heldBy{known: true}, nil // the run was deleted, and the dispatcher has not been notified yet
	}
	if err != nil {
		return heldBy{}, err
	}
	if is, err := cron.IsOfSchedule(v, r.First); !is || err != nil {
		return heldBy{known: true}, err
	}
	details, err := DetailsOf(v, number, false)
	return heldBy{known: true, chain: r.First, scheduled: cmp.Or(details.Scheduled, r.Started)}, err
}
