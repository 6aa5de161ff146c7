package client

import (
	"strings"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/run"
)

// Overlap is the policy for a schedule that fires while its previous request or run has not ended.
type Overlap int

// These are the policies for a schedule that fires while its previous action is still running. For requests,
// OverlapDefault means OverlapSkip. An action that only appends an event never overlaps.
const (
	OverlapDefault     Overlap = iota
	OverlapSkip                // the schedule skips the new action
	OverlapBufferOne           // at most one new action waits for the running action to end
	OverlapBufferAll           // up to 1,000 new actions wait
	OverlapCancelOther         // the running action is canceled; a run has time to clean up first
	OverlapAllow               // the new action runs concurrently with the running action
)

var overlaps = []string{"default", "skip", "buffer-one", "buffer-all", "cancel-other", "allow"}

// String returns the policy's name.
func (o Overlap) String() string { return nameOf(overlaps, int(o)) }

// ParseOverlap reads a policy's name.
func ParseOverlap(s string) (Overlap, error) {
	i, err := indexOf("overlap", overlaps, s)
	return Overlap(i), err
}

// CatchUp is the policy for scheduled times that the cluster has missed by more than 10 s.
type CatchUp int

// These are the policies for missed times. CatchUpNone skips them all. CatchUpLast fires only for the latest missed
// time, and is the default.
const (
	CatchUpDefault CatchUp = iota
	CatchUpNone
	CatchUpLast
	CatchUpAll // the schedule fires for the newest missed times, up to CatchUpCap
)

var catchUps = []string{"default", "none", "last", "all"}

// String returns the policy's name.
func (c CatchUp) String() string { return nameOf(catchUps, int(c)) }

// ParseCatchUp reads a policy's name.
func ParseCatchUp(s string) (CatchUp, error) {
	i, err := indexOf("catch-up", catchUps, s)
	return CatchUp(i), err
}

// LimitCounts says which fires a changed limit counts.
type LimitCounts int

// These are the meanings of a changed limit.
const (
	LimitInAll   LimitCounts = iota + 1 // the limit includes all fires so far
	LimitFromNow                        // the limit counts the fires after the update
)

func nameOf(names []string, i int) string {
	if i < 0 || i >= len(names) {
		return "unknown"
	}
	return names[i]
}

func indexOf(what string, names []string, s string) (int, error) {
	for i, name := range names {
		if name == s {
			return i, nil
		}
	}
	return 0, event.Errorf(event.CodeInvalid, "%s %q: must be one of %s", what, s, strings.Join(names[1:], ", "))
}

// ScheduleSpec has a schedule's times and its action. Exactly one of Cron, Every and At is
// given.
type ScheduleSpec struct {
	// Cron is a cron expression with five fields, or with six if the first field gives the seconds. It may also be a
	// descriptor such as @daily.
	Cron string
	// The field Every is a fixed interval between executions, at least 1 s. It counts from Start, or from the creation
	// of the schedule.
	Every time.Duration
	At    time.Time
	// Zone is the IANA time zone for Cron, ExcludeDates and ExcludeCron; default UTC.
	Zone string
	// ExcludeDates lists days on which the schedule does not fire. An item is one day ("2026-12-24"), or an inclusive
	// range ("2026-12-24/2026-12-31").
	ExcludeDates []string
	// ExcludeCron lists cron expressions. The schedule does not fire at times that match any of them.
	ExcludeCron []string
	// Jitter is the longest random delay that is added to each scheduled time, up to 24 h.
	Jitter time.Duration
	// Start and End are the earliest and the latest time to fire, both included; zero means no limit.
	Start, End time.Time
	// Limit is how many times the schedule may fire; 0 means no limit.
	Limit uint64
	// LimitCounts is required to change the Limit of a schedule that has fired. It is not stored.
	LimitCounts LimitCounts

	Overlap Overlap // applies if the previous request or run has not ended
	CatchUp CatchUp // which missed times still fire
	// CatchUpCap limits how many missed times still fire with the policy CatchUpAll: default 100, at most 1,000.
	CatchUpCap int
	// CatchUpWindow is how long after a missed time the schedule may still fire for that time. 0 means no limit.
	CatchUpWindow time.Duration
	Description   string         // shown to operators
	Action        ScheduleAction // what the schedule does when it fires
}

// ScheduleAction says what a schedule does when it fires: it appends an event, sends a request, changes keys or
// starts a run of a workflow.
type ScheduleAction struct {
	// Start, if not nil, starts a run; leave the other fields empty. The default ID of the run consists of the
	// schedule's name and the id of this execution of the schedule.
	Start *run.Start
	// Keys, if not nil, is a transaction that changes keys; leave the other fields empty.
	Keys *KeyTxn
	// Stream is the stream of the event, with the same default as in Client.Append.
	Stream string
	// Event is the event to append or send. Leave its ID and Time empty, because the schedule sets them each time it
	// fires. Default source: /edri/schedules.
	Event event.Event
	// If Request is true, the event is sent as a request. Timeout is how long that request accepts a response.
	Request bool
	Timeout time.Duration // default 30 s
}

// Schedule is a schedule and its state.
type Schedule struct {
	Name string
	Spec ScheduleSpec
	// Incarnation distinguishes the schedule from earlier schedules with the same name. Revision counts the changes
	// of the spec, and the pauses.
	Incarnation, Revision uint64
	Created               time.Time
	Paused                bool
	Note                  string // why it is paused
	Actor                 string // principal who set the spec; empty means anonymous
	// Ended is true if no scheduled time is left.
	Ended bool
	// Next is the next scheduled time, and Due is Next plus the jitter. They are zero if there is
	// no next time, or it is not computed yet.
	Next, Due time.Time
	// Left is how many more times the schedule may fire, if Spec.Limit is set.
	Left uint64
	// These fields count the scheduled times by their outcome. Late counts the executions that were more than 1 s late.
	// They are also counted in Fired.
	Fired, Skipped, Missed, Late, Failed uint64
	// Running counts the schedule's unfinished requests or runs. Buffered counts the executions that wait for them to
	// end.
	Running, Buffered int
	// Backfills lists the backfills in progress. A backfill fires the schedule for a range of past times.
	Backfills []Backfill
	// PausedBy is the principal that paused the schedule. It is empty if the caller was anonymous.
	PausedBy string
}

// Backfill is the progress of firing a schedule for a range of past times. The field Through is the time that the
// backfill has reached.
type Backfill struct {
	Batch       uint64
	Through, To time.Time
}

// ReasonConditions is the value of Fired.Reason if a schedule's key transaction had a false condition, and so
// executed KeyTxn.Otherwise. The schedule still counts as having fired.
const ReasonConditions = "conditions do not hold"

// Fired is the result of one execution of a schedule's action.
type Fired struct {
	// ID is the id of the event that this execution of the schedule created.
	ID string
	// Position is the position of the event, or of the last change of a key. It is 0 if there is neither.
	Position event.Position
	// Reason says why the action was not executed: "overlap", "buffer is full", "buffered", or an error message. If
	// the action was executed, Reason is empty or ReasonConditions.
	Reason string
}

// Failed reports whether the schedule's action failed; Reason then says why. An action that the overlap policy
// skipped or buffered has not failed.
func (f Fired) Failed() bool {
	switch f.Reason {
	case "", ReasonConditions, "overlap", "buffer is full", "buffered":
		return false
	}
	return true
}

// checkSchedule warns if a schedule will not fire, and returns the error for a mistake. was is nil for a new schedule.
func (c *Client) checkSchedule(name string, s ScheduleSpec, was *edriv1.Schedule) error {
	warn := func(reason string) {
		c.urgent.Warn(warnings.ScheduleEnded, "a schedule does not fire", "schedule", name, "reason", reason)
	}
	if s.Limit != 0 && s.Limit == was.GetSpec().GetLimit() && was.GetLeft() == 0 {
		warn("the schedule has reached its Limit")
	}
	if !s.End.IsZero() && s.End.Before(time.Now()) {
		warn("the schedule's End has passed")
	}
	if start := s.Action.Start; start != nil && start.Signal != nil {
		return lossless.Refusal(start.Signal.Input)
	}
	return nil
}

// completeSchedule sets the option that a node would add, so that the spec equals the stored one after a lost answer.
func completeSchedule(spec *edriv1.ScheduleSpec) {
	if start := spec.GetAction().GetStart(); start.GetConflict() == edriv1.StartRun_USE {
		start.SameWorkflow = true
	}
}
