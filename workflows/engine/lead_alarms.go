package engine

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// The leader keeps no alarm state for a run that only waits. Apply's notes tell it which runs are paused or
// failing. It keeps these runs in memory and checks them periodically. A new leader also scans the rows once, to
// find runs that were already paused or failing.
const (
	alarmInterval = 5 * time.Second
	// A step raises an alarm after failedOften failed attempts, or after it has been failing for failedLong.
	failedOften = 10
	failedLong  = 5 * time.Minute
	// unattendedLong is how long a run may wait for a worker before an alarm is raised.
	unattendedLong = time.Minute
	// maxAlarms limits the number of workflow alarms, and of queue alarms. One extra alarm counts the workflow
	// alarms that were left out.
	maxAlarms = 20
	// maxSurveyed is how many runs the leader scans before it returns to its other work.
	maxSurveyed = 1000
	// failureWeight is how much a failed run adds to the count for maxSurveyed, because its error must be read too.
	failureWeight = 10
	troubleAlarm  = "workflow " // prefix of the subjects of workflow alarms
)

// troubles are the runs and steps that a person may have to look at.
type troubles struct {
	paused  map[uint64]pausedRun
	failing map[uint64]map[uint64]failingStep // keyed by run number, then by the step's seq
	index   failureIndex
	// survey has the ranges of the status index that this leader must still scan. It is nil when the scan is done.
	survey     []rows.Span
	alarmCheck dueTime
	// grants records when each queue with waiting work last granted a permit.
	grants map[string]lastGrant
}

type pausedRun struct {
	of workflows.Workflow
	// failed means that a failure of the code or of a step paused the run, rather than a person.
	failed bool
	// told means that the pause has been logged.
	told bool
	held heldBy
}

type failingStep struct {
	attempts uint64
	since    int64 // when this leader first saw the step fail
	// name and error are used in the alarm if the failing step has no row (see ungroupedTroubles).
	name, error string
}

// lasts reports whether the step has failed often enough, or for long enough, to raise an alarm.
func (f failingStep) lasts(now int64) bool {
	return f.attempts >= failedOften || now-f.since >= int64(failedLong)
}

func newTroubles() troubles {
	t := troubles{
		paused: map[uint64]pausedRun{}, failing: map[uint64]map[uint64]failingStep{},
		index: failureIndex{groups: map[string]*failureGroup{}, groupOf: map[uint64]*failureGroup{}},
	}
	for _, prefix := range failures.MayFail() {
		t.survey = append(t.survey, rows.Span{Lo: prefix, Hi: rows.KeyAfter(prefix)})
	}
	return t
}

// changed records whether a run is paused, and forgets its failing steps if it has ended.
func (t *troubles) changed(n note.Run) {
	if n.Ended {
		delete(t.failing, n.Number)
	}
	if n.Ended || !n.Paused {
		delete(t.paused, n.Number)
		return
	}
	p := t.paused[n.Number]
	p.of, p.failed = workflows.Workflow{Type: n.Type, Version: n.Version}, n.Blocked
	t.paused[n.Number] = p
}

// step records a step's failed attempt, or forgets the step if it will not be retried.
func (t *troubles) step(n note.Step, now int64) {
	steps := t.failing[n.Number]
	if !n.Again {
		delete(steps, n.Seq)
		if len(steps) == 0 {
			delete(t.failing, n.Number)
		}
		return
	}
	if steps == nil {
		steps = map[uint64]failingStep{}
		t.failing[n.Number] = steps
	}
	f, known := steps[n.Seq]
	if !known {
		f.since = now
	}
	f.attempts, f.name, f.error = n.Attempt, n.Name, n.Error
	steps[n.Seq] = f
}

// look scans one batch of runs for pauses and failures that happened before this node became leader. It reports
// whether runs remain to be scanned.
func (t *troubles) look(v *core.View, now int64) (more bool, err error) {
	it := v.Scan(rows.Table, t.survey[0].Lo, t.survey[0].Hi, false)
	defer it.Close()
	for n := 0; it.Next(); n++ {
		if n >= maxSurveyed {
			t.survey[0].Lo = rows.Clone(it.Key())
			return true, nil
		}
		r, err := rows.ViewRun(v, rows.LastNumber(it.Key()))
		if err != nil {
			return false, err
		}
		if r.Is(rows.FlagPaused) {
			t.changed(note.OfRun(r))
		}
		if r.Status.IsFailure() || r.LeftUnfinished() || r.Is(rows.FlagBlocked) || r.Marked(rows.MarkFailing) {
			n += failureWeight
			if err := t.adopt(v, r, now); err != nil {
				return false, err
			}
		}
	}
	t.survey = t.survey[1:]
	if len(t.survey) == 0 {
		t.survey = nil
		t.alarmCheck.changed(alarmInterval)
	}
	return t.survey != nil, it.Err()
}

// adopt records a failure that happened before this node became leader.
func (t *troubles) adopt(v *core.View, r *rows.Run, now int64) error {
	if r.Marked(rows.MarkFailing) && !r.Is(rows.FlagBlocked) {
		f, err := failures.FirstFailing(v, r.Number)
		if err != nil {
			return err
		}
		t.step(note.Step{Number: r.Number, Seq: f.Seq, Again: true, Attempt: f.Attempts}, now)
	}
	return t.index.read(v, r.Number)
}

// trouble describes an alarm to be raised.
type trouble struct {
	subject string
	first   uint64 // the number of the first affected run
	runs    int
	tell    func(run string) core.PrivateAlarm
}

// checkAlarms raises and clears alarms, if a check is due. Troubles that affect the most runs come first.
func (d *dispatcher) checkAlarms(now int64) error {
	if !d.troubles.alarmCheck.begin(now) {
		return nil
	}
	if err := d.checkQueueAlarms(now); err != nil {
		return err
	}
	found := map[string]*trouble{}
	add := func(subject string, first uint64, runs int, tell func(run string) core.PrivateAlarm) {
		if t := found[subject]; t == nil || first < t.first {
			found[subject] = &trouble{subject, first, runs, tell}
		}
	}
	d.unattendedTroubles(now, add)
	if len(found)+len(d.troubles.paused)+len(d.troubles.failing)+len(d.troubles.index.groups) == 0 {
		d.node.ClearAlarms(troubleAlarm, nil)
		return nil
	}
	v := d.node.View()
	defer v.Close()
	if err := errors.Join(d.failureTroubles(v, now, add), d.ungroupedTroubles(v, now, add), d.heldTroubles(v, now, add)); err != nil {
		return err
	}
	if err := d.logPauses(v); err != nil {
		return err
	}
	list := slices.SortedFunc(maps.Values(found), func(a, b *trouble) int {
		return cmp.Or(cmp.Compare(b.runs, a.runs), cmp.Compare(a.subject, b.subject))
	})
	var told []string
	for _, t := range list[:min(len(list), maxAlarms)] {
		r, err := rows.ViewRun(v, t.first)
		if event.CodeOf(err) == event.CodeNotFound {
			continue // the run was deleted, and the note about that has not arrived yet
		}
		if err != nil {
			return err
		}
		told = append(told, t.subject)
		t.tell(r.Name()).Raise(d.node, t.subject)
	}
	if others := len(list) - maxAlarms; others > 0 {
		told = append(told, troubleAlarm) // no workflow has an empty name
		d.node.Alarm(troubleAlarm, event.FormatCount(others, "more workflow alarm is", "more workflow alarms are")+" about runs that are paused, fail or wait for a worker")
	}
	d.node.ClearAlarms(troubleAlarm, told)
	return nil
}

type adder = func(subject string, first uint64, runs int, tell func(run string) core.PrivateAlarm)

func (d *dispatcher) unattendedTroubles(now int64, add adder) {
	overflows := d.waitingInOverflows()
	for of, q := range d.queues {
		t := d.first(q)
		if t == nil {
			continue
		}
		if now-t.since < int64(unattendedLong) {
			d.troubles.alarmCheck.at(t.since+int64(unattendedLong), alarmInterval)
			continue
		}
		waiting, workers := len(q.tasks)+overflows[of], len(q.workers)
		subject := fmt.Sprintf("%s%s: version %d", troubleAlarm, of.Type, of.Version)
		if of.rules >= replayrules.AllInputs {
			subject += fmt.Sprintf(", replay rules %d", of.rules)
		}
		all := d.queues[pool{Workflow: of.Workflow}]
		hasOlder := all != nil && len(all.workers) > workers
		add(subject, q.tasks[0].number, waiting, func(run string) core.PrivateAlarm {
			why := "no worker has this version: start one, or see " + shell.Edri("workflow versions", of.Type).String()
			if hasOlder {
				why = "they need a worker built with a newer edri release: start one"
			}
			if workers > 0 {
				why = "its " + event.FormatCount(workers, "worker is", "workers are") + " full: start another"
			}
			what := fmt.Sprintf("workflow %s, version %d: %s for a worker", of.Type, of.Version, event.FormatCount(waiting, "run waits", "runs wait"))
			return core.PrivateAlarm{Text: what + ", the first is " + run + "; " + why, Object: core.Workflows, Name: of.Type, Public: what + "; " + why}
		})
	}
}

// maxPausesLogged is how many paused runs get a log line of their own in one check.
const maxPausesLogged = 100

// logPauses logs the runs that a failure has paused since the last time.
func (d *dispatcher) logPauses(v *core.View) error {
	logged, others := 0, 0
	for number, p := range d.troubles.paused {
		if !p.failed || p.told {
			continue
		}
		p.told = true
		d.troubles.paused[number] = p
		if logged == maxPausesLogged {
			others++
			continue
		}
		r, err := rows.ViewRun(v, number)
		if event.CodeOf(err) == event.CodeNotFound {
			continue
		}
		if err != nil {
			return err
		}
		details, err := DetailsOf(v, number, false)
		if err != nil {
			return err
		}
		logged++
		d.logger.Warn("run is paused by a failure", "run", r.Name(), "workflow", p.of.Type, "version", p.of.Version, "reason", details.Note)
	}
	if others > 0 {
		d.logger.Warn("more runs are paused by failures", "runs", others)
	}
	return nil
}

// count returns how many runs are paused, by a failure and by request, and how many steps fail.
func (t *troubles) count() (failed, requested, steps int) {
	for _, p := range t.paused {
		if p.failed {
			failed++
		} else {
			requested++
		}
	}
	for _, list := range t.failing {
		steps += len(list)
	}
	return failed, requested, steps
}
