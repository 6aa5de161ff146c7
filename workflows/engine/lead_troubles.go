package engine

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/replayrules"
	"github.com/edri-io/edri/workflows"
)

// A run that waits costs the leader nothing. It keeps in its memory only the runs that are
// paused and the steps that fail, as they are noted in apply, and looks at these from time to
// time. Pauses from before it led it looks for once; steps it knows again when they next fail.
//
// An alarm is raised for each workflow, and not for each run: new code may pause all of them.
const (
	judgeEvery = 5 * time.Second
	// A step is an alarm from so many failed attempts on, or when it has failed for so long.
	failedOften = 10
	failedLong  = 5 * time.Minute
	// unattendedLong is how long a run may wait for a worker before that is an alarm.
	unattendedLong = time.Minute
	// maxTroublesTold is how many alarms there are at most; one more counts the others.
	maxTroublesTold = 20
	// maxSurveyed is how many runs are looked at before others have their turn.
	maxSurveyed  = 1000
	troubleAlarm = "workflow " // and its name
)

// troubles are the runs and steps that a person may have to look at.
type troubles struct {
	paused  map[uint64]pausedRun
	failing map[uint64]map[uint64]failingStep // by run and seq
	// survey is the key in the index from which on runs may have been paused before this leader;
	// nil: there is none.
	survey  []byte
	judging rhythm
}

type pausedRun struct {
	of workflows.Workflow
	// failed: its code or a step has paused it, and no person.
	failed bool
	// told: it is in the log.
	told bool
	held heldBy
}

type failingStep struct {
	of          workflows.Workflow
	name, error string
	attempts    uint64
	since       int64 // when this leader first heard of it
}

func newTroubles() troubles {
	return troubles{
		paused: map[uint64]pausedRun{}, failing: map[uint64]map[uint64]failingStep{},
		survey: indexPrefix(fieldStatus, statusRunning.String()),
	}
}

// changed takes over how a run stands.
func (t *troubles) changed(n noteRun) {
	if n.ended {
		delete(t.failing, n.number)
	}
	if n.ended || !n.paused {
		delete(t.paused, n.number)
		return
	}
	p := t.paused[n.number]
	p.of, p.failed = workflows.Workflow{Type: n.typ, Version: n.version}, n.blocked
	t.paused[n.number] = p
}

// step takes over how a step stands.
func (t *troubles) step(n noteStep, now int64) {
	steps := t.failing[n.number]
	if !n.again {
		if delete(steps, n.seq); len(steps) == 0 {
			delete(t.failing, n.number)
		}
		return
	}
	if steps == nil {
		steps = map[uint64]failingStep{}
		t.failing[n.number] = steps
	}
	f, known := steps[n.seq]
	if !known {
		f.since = now
	}
	f.of, f.name, f.error, f.attempts = workflows.Workflow{Type: n.typ, Version: n.version}, n.name, n.error, n.attempt
	steps[n.seq] = f
}

// look looks for runs that were paused before, and reports whether there are more to look at.
func (t *troubles) look(v *core.View) (more bool, err error) {
	it := v.Scan(machineName, t.survey, after(indexPrefix(fieldStatus, statusRunning.String())), false)
	defer it.Close()
	for n := 0; it.Next(); n++ {
		if n == maxSurveyed {
			t.survey = clone(it.Key())
			return true, nil
		}
		r, err := viewRun(v, second(it.Key()))
		if err != nil {
			return false, err
		}
		if r.is(flagPaused) {
			t.changed(noteOf(r))
		}
	}
	t.survey = nil
	t.judging.changed(judgeEvery)
	return false, it.Err()
}

// trouble is an alarm that is to be.
type trouble struct {
	subject string
	count   int
	first   uint64 // of the runs
	tell    func(run string) string
}

// judge raises an alarm for each kind of trouble of a workflow.
func (d *dispatcher) judge(now int64) error {
	if !d.troubles.judging.begin(now) {
		return nil
	}
	if err := d.judgeQueues(now); err != nil {
		return err
	}
	found := map[string]*trouble{}
	add := func(subject string, number uint64, tell func(t *trouble, run string) string) {
		t := found[subject]
		if t == nil {
			t = &trouble{subject: subject}
			found[subject] = t
		}
		if t.count++; t.first == 0 || number < t.first {
			t.first, t.tell = number, func(run string) string { return tell(t, run) }
		}
	}
	d.pausedTroubles(add)
	d.failingTroubles(now, add)
	d.unattendedTroubles(now, add)
	if len(found)+len(d.troubles.paused) == 0 {
		d.node.ClearAlarms(troubleAlarm, nil)
		return nil
	}
	v := d.node.View()
	defer v.Close()
	if err := d.heldTroubles(v, now, add); err != nil {
		return err
	}
	if err := d.logPauses(v); err != nil {
		return err
	}
	list := slices.SortedFunc(maps.Values(found), func(a, b *trouble) int { return cmp.Compare(a.subject, b.subject) })
	var told []string
	for _, t := range list[:min(len(list), maxTroublesTold)] {
		r, err := viewRun(v, t.first)
		if event.CodeOf(err) == event.CodeNotFound {
			continue // its note is on its way
		}
		if err != nil {
			return err
		}
		told = append(told, t.subject)
		d.node.Alarm(t.subject, t.tell(r.name()))
	}
	if others := len(list) - maxTroublesTold; others > 0 {
		told = append(told, troubleAlarm) // no workflow has an empty name
		d.node.Alarm(troubleAlarm, event.FormatCount(others, "more workflow has", "more workflows have")+" runs that are paused, fail or wait for a worker")
	}
	d.node.ClearAlarms(troubleAlarm, told)
	return nil
}

type adder = func(subject string, number uint64, tell func(t *trouble, run string) string)

func (d *dispatcher) pausedTroubles(add adder) {
	for number, p := range d.troubles.paused {
		if !p.failed {
			continue
		}
		add(troubleAlarm+p.of.Type+": paused", number, func(t *trouble, run string) string {
			return fmt.Sprintf("workflow %s: %s paused by a failure, the first is %s; edri workflow show says why",
				p.of.Type, event.FormatCount(t.count, "of its runs is", "of its runs are"), run)
		})
	}
}

func (d *dispatcher) failingTroubles(now int64, add adder) {
	for number, steps := range d.troubles.failing {
		for _, f := range steps {
			if f.attempts < failedOften && now-f.since < int64(failedLong) {
				d.troubles.judging.at(f.since+int64(failedLong), judgeEvery)
				continue
			}
			add(troubleAlarm+f.of.Type+": step "+f.name, number, func(t *trouble, run string) string {
				return fmt.Sprintf("workflow %s: step %s has failed %s in run %s and is being retried (%s affected); last error: %s",
					f.of.Type, f.name, event.FormatCount(f.attempts, "time"), run, event.FormatCount(t.count, "step"), f.error)
			})
		}
	}
}

func (d *dispatcher) unattendedTroubles(now int64, add adder) {
	for of, q := range d.queues {
		t := d.first(q)
		if t == nil {
			continue
		}
		if now-t.since < int64(unattendedLong) {
			d.troubles.judging.at(t.since+int64(unattendedLong), judgeEvery)
			continue
		}
		waiting, workers := len(q.tasks), len(q.workers)
		subject := fmt.Sprintf("%s%s: version %d", troubleAlarm, of.Type, of.Version)
		if of.rules >= replayrules.AllInputs {
			subject += ", newer workers"
		}
		add(subject, q.tasks[0].number, func(_ *trouble, run string) string {
			why := "no worker has this version: start one, or see edri workflow versions " + of.Type
			if of.rules >= replayrules.AllInputs {
				why = "they need a worker built with a newer edri release: start one"
			}
			if workers > 0 {
				why = "its " + event.FormatCount(workers, "worker is", "workers are") + " full: start another"
			}
			return fmt.Sprintf("workflow %s, version %d: %s for a worker, the first is %s; %s",
				of.Type, of.Version, event.FormatCount(waiting, "run waits", "runs wait"), run, why)
		})
	}
}

// maxPausesLogged is how many runs that were paused are logged at a time, each by a line.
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
		r, err := viewRun(v, number)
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
		d.logger.Warn("run is paused by a failure", "run", r.name(), "workflow", p.of.Type, "version", p.of.Version, "reason", details.Note)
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
