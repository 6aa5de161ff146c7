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
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// The leader keeps no alarm state for a run that only waits. The state machine's change notifications tell the leader
// which runs are paused or failing. The leader keeps these runs in memory and checks them periodically. A new leader
// also scans the rows once, to find runs that were already paused or failing.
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
	// failureWeight is the extra cost of scanning a failed run, whose error must be read too. It counts toward the
	// limit maxSurveyed.
	failureWeight = 10
	troubleAlarm  = "workflow " // prefix of the subjects of workflow alarms
)

// troubles tracks the paused runs, failed runs and failing steps, from which the leader raises alarms.
type troubles struct {
	paused  map[uint64]pausedRun
	failing map[uint64]map[uint64]failingStep // keyed by run number, then by the step's sequence number
	index   failureIndex
	// survey has the key ranges that a new leader must still scan to find paused and failed runs. It is nil
	// when the scan is done.
	survey     []rows.Span
	alarmCheck dueTime
	// grants records when each queue with waiting work last let a run or a step start. It is used to detect
	// stuck queues.
	grants map[string]lastGrant
}

type pausedRun struct {
	of run.Workflow
	// This flag is true if a failure of the code or of a step paused the run, and false if a person did.
	failed bool
	// This flag is true once the leader has logged the pause.
	told bool
	held heldBy
}

type failingStep struct {
	attempts uint64
	since    int64 // when this leader first saw the step fail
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
	p.of, p.failed = run.Workflow{Type: n.Type, Version: n.Version}, n.Blocked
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
	f.attempts = n.Attempt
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
		if r.Status.IsFailure() || r.LeftUnfinished() || r.Is(rows.FlagBlocked) || r.Marked(rows.MarkFailing) || failures.IsCanceledButPaused(r) {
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

// checkAlarms raises and clears alarms, if a check is due. If there are too many alarms, it prefers the alarms that
// affect the most runs.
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
	if err := errors.Join(d.failureTroubles(v, now, add), d.heldTroubles(v, now, add)); err != nil {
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
			continue // the run was deleted, and the dispatcher has not been notified yet
		}
		if err != nil {
			return err
		}
		told = append(told, t.subject)
		t.tell(r.Name()).Raise(d.node, t.subject)
	}
	if others := len(list) - maxAlarms; others > 0 {
		told = append(told, troubleAlarm) // no other alarm has this subject, because no workflow name is empty
		d.node.Alarm(troubleAlarm, plural.Count(others, "more workflow alarm is", "more workflow alarms are")+" about runs that are paused, fail or wait for a worker")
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
		add(subject, q.tasks[0].number, waiting, func(run string) core.PrivateAlarm {
			why := "no worker has this version: start one, or see " + shell.Edri("workflow versions", of.Type).String()
			if workers > 0 {
				why = "its " + plural.Count(workers, "worker is", "workers are") + " full: start another"
			}
			what := fmt.Sprintf("workflow %s, version %d: %s for a worker", of.Type, of.Version, plural.Count(waiting, "run waits", "runs wait"))
			return core.PrivateAlarm{Text: what + ", the first is " + run + "; " + why, Object: core.Workflows, Name: of.Type, Public: what + "; " + why}
		})
	}
}

// maxPausesLogged is how many paused runs get a log line of their own in one check.
const maxPausesLogged = 100

// logPauses logs the runs that a failure has paused. It reports each pause only once.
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
		d.logger.Warn("run is paused by a failure", "run", r.Name(), "workflow", p.of.Type, "version", p.of.Version, "reason", gist.Reason(details.Note, details.Fault))
	}
	if others > 0 {
		d.logger.Warn("more runs are paused by failures", "runs", others)
	}
	return nil
}

// count returns the numbers of runs paused by a failure, of runs paused by a person, and of failing steps.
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
