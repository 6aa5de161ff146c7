package cron

import "github.com/edri-io/edri/core"

// The machine's notes (core.Tx.Note) for the leader.

// outcome says that an operation with advances of these jobs has ended.
type outcome struct{ jobs []*job }

// noteSchedule says that a schedule was created, updated, paused or let go on, or
// deleted, or that a backfill of it began: its rows are to be read again.
type noteSchedule struct{ name string }

// noteAdvanced says that a schedule was moved past some of its times.
type noteAdvanced struct {
	incarnation, revision uint64
	through, next, due    int64
	left                  uint64
}

// noteCounted says by how much a schedule's counters grew.
type noteCounted struct {
	kind actionKind
	Counters
}

// noteReplaces says that a fire of a schedule waits for the end of the runs that it canceled.
type noteReplaces struct{ name string }

// noteBackfilled says how far a backfill is.
type noteBackfilled struct {
	incarnation, batch uint64
	cursor             int64
	waits, ended       bool // waits: for the end of a fire's run
}

// noteAlarm says that a schedule needs an operator's attention.
type noteAlarm struct {
	name                         string
	problem                      string // follows the schedule's name in the alarm
	detail                       string // shown only to callers who may read the schedule
	blocker                      run    // if set, the alarm clears when this run ends
	incarnation, revision, fired uint64 // of the schedule at that time
}

// noteBlocked says that a scheduled fire was skipped or buffered, because an earlier run or request has not ended.
type noteBlocked struct{ name string }

// These problems follow the name of a schedule in its alarm.
const (
	problemDenied   = "is blocked by a missing permission: its last action was refused"
	problemNotFound = "does not fire because its action needs something that does not exist"
	problemFull     = "does not fire because its queue or bucket is full"
	problemCatchUp  = "does not fire for all missed times: its overlap policy has skipped some"
	problemBlocked  = "does not fire because its previous run or request has not ended"
	problemNoAnswer = "has sent a request that nobody has answered"
)

// unansweredAlarm returns the alarm that lasts as long as the schedule's state has the flag unanswered.
func unansweredAlarm(name string, incarnation uint64) noteAlarm {
	const remedy = "check its handler and its timeout, and backfill the times whose work is missing"
	return noteAlarm{name: name, problem: problemNoAnswer, detail: remedy, incarnation: incarnation}
}

// alarm asks the leader to raise an alarm for the schedule.
func (s *schedule) alarm(tx *core.Tx, problem, detail string) {
	tx.Note(noteAlarm{name: string(s.name), problem: problem, detail: detail, incarnation: s.incarnation, revision: s.revision, fired: s.Fired})
}
