package run

import (
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/internal/format/run/unfinished"
)

// Unfinished counts the work of one kind and name that a run leaves undone. A run that ends with such work
// is listed for operators as an unresolved failure, whatever its status.
type Unfinished struct {
	// Kind says what was left undone. For example, compensation_owed means that a compensation is still due.
	// docs/operate/workflows/failures.md explains the other kinds: compensating, compensation_failed,
	// child_failure_unread, step_not_begun, step_failing, step_failure_unread, child_not_awaited, call_dropped,
	// call_interrupted, call_open, branch_failure_unread, signal_dropped, signal_lost_in_race and
	// cause_compensated. A later release may add kinds.
	Kind  string `json:"kind"`
	Name  string `json:"name,omitempty"` // the name of the step or of the child's workflow, or the type of a branch's error, if known
	Count uint64 `json:"count"`
}

var unfinishedTexts = map[string]struct{ subject, predicate string }{
	unfinished.CompensationOwed:    {"compensation", "is owed"},
	unfinished.Compensating:        {"compensation", "has begun, and may have taken effect"},
	unfinished.CompensationFailed:  {"compensation", "has failed"},
	unfinished.ChildFailureUnread:  {"child", "has failed, and the code has not read its error"},
	unfinished.ChildNotAwaited:     {"child", "was not awaited, and the run's end has stopped it"},
	unfinished.StepFailureUnread:   {"step", "has failed, and the code has not read its error"},
	unfinished.BranchFailureUnread: {"failure", "has ended a background task, and the code has not read it"},
	unfinished.StepNotBegun:        {"step", "was called, but the run ended before it began"},
	unfinished.StepFailing:         {"step", "has failed, and the run ended before its next attempt"},
	unfinished.CallDropped:         {"call", "of earlier code may have taken effect, and the new code has not repeated it"},
	unfinished.CallInterrupted:     {"call", "was interrupted, and may have taken effect"},
	unfinished.CallOpen:            {"call", "has no recorded result, and may have taken effect"},
	unfinished.SignalDropped:       {"signal", "that came with a start was neither read nor passed to another run"},
	unfinished.SignalLostInRace:    {"signal", "was received by a coroutine that had lost a race, and the code has not read its result"},
	unfinished.CauseCompensated:    {"run", "with the same cause has compensated, so a service may have dropped this run's steps as repeats"},
}

// String describes the work for people.
func (u Unfinished) String() string {
	t, known := unfinishedTexts[u.Kind]
	if !known {
		t.subject, t.predicate = "task", "is unfinished: "+u.Kind
	}
	text := "a " + t.subject + " " + t.predicate
	if u.Name != "" {
		text = t.subject + " " + u.Name + " " + t.predicate
	}
	if u.Count > 1 {
		text += fmt.Sprintf(" (%d times)", u.Count)
	}
	return text
}

// UnfinishedGroup is the unfinished work that needs the same treatment by a person.
type UnfinishedGroup struct {
	Name   string // "in doubt", "owed" or "unread"
	Advice string // a sentence that says what to do
	Work   []Unfinished
}

// GroupUnfinished sorts work into the groups "in doubt", "owed" and "unread", in that order. It leaves out empty groups.
// Work of an unknown kind is in doubt.
func GroupUnfinished(list []Unfinished) []UnfinishedGroup {
	inDoubt := UnfinishedGroup{Name: "in doubt", Advice: "Check in the other system whether this has taken effect."}
	owed := UnfinishedGroup{Name: "owed", Advice: "Check whether this is still needed. A later run may have done it, or may owe it too."}
	unread := UnfinishedGroup{Name: "unread", Advice: "Check whether the run should have reacted to this."}
	for _, u := range list {
		group := &inDoubt
		switch u.Kind {
		case unfinished.CompensationOwed, unfinished.CompensationFailed, unfinished.StepNotBegun, unfinished.StepFailing,
			unfinished.ChildNotAwaited:
			group = &owed
		case unfinished.ChildFailureUnread, unfinished.StepFailureUnread, unfinished.BranchFailureUnread, unfinished.SignalDropped,
			unfinished.SignalLostInRace:
			group = &unread
		}
		group.Work = append(group.Work, u)
	}
	return slices.DeleteFunc([]UnfinishedGroup{inDoubt, owed, unread}, func(g UnfinishedGroup) bool { return len(g.Work) == 0 })
}

// ForgottenFailures counts the failed runs of a workflow that retention has deleted before anyone resolved
// their failures.
type ForgottenFailures struct {
	Workflow string
	Runs     uint64
	Last     time.Time // when the last of these runs was deleted
}
