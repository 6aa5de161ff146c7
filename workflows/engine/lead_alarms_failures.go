package engine

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
)

const (
	// failedMany is how many runs must fail with the same cause to raise an alarm. A few failures are normal.
	failedMany = 5
	// maxCausesOfType limits the separate alarms for different error messages with the same error type. Beyond the
	// limit, the messages probably differ only in the names that they quote, so they share one alarm.
	//
	// Frequent messages (at least failedMany runs) and rare messages are counted separately.
	maxCausesOfType   = 3
	maxWorkflowsNamed = 3
)

// incident has all groups of runs that fail for the same cause, whatever their workflow and state. The leader raises at
// most one alarm for it.
type incident []*failureGroup

// incidents combines the groups of failed and failing runs by the cause of their failure. The map's key is
// a hash of the cause.
func (x *failureIndex) incidents() map[failures.Digest]incident {
	byCause := map[failures.Digest]incident{}
	for _, g := range x.groups {
		if !g.onlyInterrupted {
			byCause[g.cause] = append(byCause[g.cause], g)
		}
	}
	type class struct {
		errorType failures.Digest
		// This flag is true for frequent causes. They are kept apart, so that a few rare errors do not hide an outage.
		large bool
	}
	classes := map[class][]failures.Digest{}
	for cause, in := range byCause {
		c := class{in[0].errorType, in.runs() >= failedMany}
		classes[c] = append(classes[c], cause)
	}
	for c, causes := range classes {
		if len(causes) <= maxCausesOfType {
			continue
		}
		for _, cause := range causes {
			byCause[c.errorType] = append(byCause[c.errorType], byCause[cause]...)
			delete(byCause, cause)
		}
	}
	return byCause
}

// runs counts the affected runs that are in one of the given states, or all affected runs if no state is given.
func (in incident) runs(states ...run.FailureState) (n int) {
	for _, g := range in {
		if len(states) == 0 || slices.Contains(states, g.state) {
			n += len(g.runs)
		}
	}
	return n
}

// failureTroubles passes one alarm to the callback for each cause of failures that needs a person's attention.
func (d *dispatcher) failureTroubles(v *core.View, now int64, add adder) error {
	lasting := d.lastingFailures(now)
	for cause, in := range d.troubles.index.incidents() {
		alarmed := in.runs(run.FailurePaused) > 0 || in.runs(run.FailureFailed, run.FailureTimedOut, run.FailureUnfinished) >= failedMany ||
			slices.ContainsFunc(in, func(g *failureGroup) bool { return lasting[g] || g.blamed || g.lacksRight })
		for _, g := range in {
			g.alarmed = alarmed
		}
		if !alarmed {
			continue
		}
		oldest := slices.MinFunc(in, func(a, b *failureGroup) int { return cmp.Compare(a.runs[0].number, b.runs[0].number) }).runs[0]
		example, err := failures.UnresolvedOf(v, oldest.number)
		if err != nil {
			return err
		}
		add(troubleAlarm+"failures "+cause.String(), oldest.number, in.runs(), func(first string) core.PrivateAlarm { return in.alarm(first, example) })
	}
	return nil
}

// lastingFailures returns the groups of runs in which a step has failed often or for a long time. The runs of a group
// fail for the same cause.
func (d *dispatcher) lastingFailures(now int64) map[*failureGroup]bool {
	lasting := map[*failureGroup]bool{}
	for number, steps := range d.troubles.failing {
		for _, f := range steps {
			if f.lasts(now) {
				lasting[d.troubles.index.groupOf[number]] = true
			} else {
				d.troubles.alarmCheck.at(f.since+int64(failedLong), alarmInterval)
			}
		}
	}
	return lasting
}

func (in incident) alarm(first string, example failures.Unresolved) core.PrivateAlarm {
	var counts []string
	for _, state := range run.FailureStates() {
		if n := in.runs(state); n > 0 {
			counts = append(counts, state.Describe(uint64(n)))
		}
	}
	affected := map[string]bool{}
	for _, g := range in {
		affected[g.workflow] = true
	}
	names := slices.Sorted(maps.Keys(affected))
	a := core.PrivateAlarm{Object: core.Workflows, Name: names[0], Public: "workflow " + names[0]}
	if len(names) > 1 {
		a.Name, a.Public = "*", "workflows "+strings.Join(names[:min(len(names), maxWorkflowsNamed)], ", ")
	}
	if more := len(names) - maxWorkflowsNamed; more > 0 {
		a.Public += " and " + plural.Count(more, "other")
	}
	a.Public += ": " + strings.Join(counts, " and ")
	if slices.ContainsFunc(in, func(g *failureGroup) bool { return g.lacksRight }) {
		a.Public += " (missing permission)"
	}
	if example.Step != "" {
		first += ", in step " + example.Step
	}
	a.Text = fmt.Sprintf("%s. The first is %s, with the error: %s", a.Public, first, gist.Error(example.Error))
	a.Logged = fmt.Sprintf("%s. The first is %s, with an error of the type %s", a.Public, first, example.ErrorType)
	if example.Blamed {
		a.Text += ". The step probably kills its worker, for example by using up its memory"
	}
	return a
}
