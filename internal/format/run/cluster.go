package run

import (
	"context"
	"iter"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/effect"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/seen"
)

// Cluster is the part of a cluster that workers of workflows need. Package client implements it.
type Cluster interface {
	// Define registers or updates a workflow's definition. It retries until ctx ends. The error has the
	// code "exists" if the cluster has a higher version. A worker for older runs can ignore that.
	Define(ctx context.Context, d Definition) error
	// Work connects the caller to the leader as a worker. The session ends with an error when the
	// leader changes or cannot be reached, or when ctx ends. To continue, call Work again with the
	// runs in w.Held. The error is epoch_changed if the cluster's epoch is not w.Epoch.
	Work(ctx context.Context, w Worker) (Session, error)
	// History reads the history of a run, in the order of its ranges, at least up to their ends.
	// The sequence ends after the first error.
	History(ctx context.Context, run string, ranges []Range) iter.Seq2[event.Recorded, error]
}

// Definition describes a workflow's code to a cluster.
type Definition struct {
	Name        string
	Version     uint32
	Description string
	// Attributes declares the search attributes that runs may have; at most 20.
	Attributes map[string]AttributeType
	// Ended runs are deleted after RetentionAge (0: 7 days). The oldest ended runs are also deleted if
	// there are more than RetentionCount (0: no limit).
	RetentionAge   time.Duration
	RetentionCount uint64
	// Queue and KeyAttribute are as in Options.
	Queue        *Queue
	KeyAttribute string
}

// AttributeType is the type of an attribute's values.
type AttributeType string

// The types of search attributes. A time is an RFC 3339 string.
const (
	TypeString AttributeType = "string"
	TypeNumber AttributeType = "number"
	TypeBool   AttributeType = "bool"
	TypeTime   AttributeType = "time"
)

// Worker describes a worker to the leader.
type Worker struct {
	Name string
	// Workflows lists the workflows that the worker can run, one version of each.
	Workflows []Workflow
	// Credits is how many runs the leader may assign before the worker sends more credits.
	Credits int
	// Held lists the runs that the worker still has from its previous session.
	Held []Held
	// Rules is the newest version of the replay algorithm that the worker supports. Package
	// internal/format/replayrules describes the versions.
	Rules uint32
	// FirstRules is the version of the replay algorithm with which the worker begins runs. The leader refuses a
	// worker that would begin runs with an older version than the newest.
	FirstRules uint32
	// Epoch is the cluster epoch to which the worker's workflow definitions and the runs in Held belong.
	// Zero matches any epoch.
	Epoch event.Epoch
	// Instance is a secret that identifies a worker in another language. Such a worker reaches the leader through a
	// host process, and keeps the secret if it moves to another host. Instance may be empty.
	Instance string
	// Resumes says that the worker named by Instance was connected through another host process before. The
	// leader ends the worker's earlier session, and assigns the runs of that session to the worker again.
	Resumes bool
	// SDK is the language and version of the worker's SDK, such as "go 1.2.0"; empty: unknown.
	SDK string
}

// Load is how busy a worker is. When the leader assigns a run, it prefers workers that have room for more steps.
type Load struct {
	// Slots is the number of steps that the worker can run at a time.
	Slots int
	// Steps counts the steps that are running or waiting for room to run. A run whose code has not been
	// called yet counts as one step.
	Steps int
	// Assigned is how many runs the worker has received in this session so far.
	Assigned uint64
}

// NeedsReport reports whether the worker must send its load to the leader. The argument is the number of steps that
// the leader believes the worker to have.
//
// A report is needed if the leader is wrong about whether the worker has room for a step. A full worker also
// reports if the leader's number is off by more than an eighth.
func (l *Load) NeedsReport(believed int) bool {
	more, less := max(l.Steps, believed), min(l.Steps, believed)
	return more >= l.Slots && (less < l.Slots || (more-less)*8 > more)
}

// Workflow names a version of a workflow's code.
type Workflow struct {
	Type    string
	Version uint32
}

// Held is a run that a worker has in its memory.
type Held struct {
	Number  uint64
	Advance uint64 // number of the run's last commit that the worker knows to have succeeded
}

// Session is a worker's conversation with the leader.
type Session interface {
	// Receive returns the next messages, at least one. It returns an error when the
	// session has ended, and after Close.
	Receive() ([]Message, error)
	// Send never waits for the leader. Replies on a session that has ended are lost.
	Send(Reply)
	// Close ends the session. If graceful is true, other workers get the runs at once, and no
	// attempt counts as lost. Otherwise the worker has two seconds to reconnect and keep its runs.
	Close(graceful bool)
}

// RevisionGuard is a Session whose client notices a restore. Its methods also work after the session's end.
type RevisionGuard interface {
	// MovedTo returns the cluster's epoch if the client has known an earlier one, and otherwise zero.
	MovedTo() event.Epoch
	// CheckRevisions returns epoch_changed if a step's effects expect a revision that may date from before a restore.
	// It gets the revisions that the step's attempt has seen.
	CheckRevisions(*seen.Revisions, *effect.Effects) *event.Error
}

// Run names a run and describes its progress.
type Run struct {
	ID      string
	Number  uint64 // unique, never reused
	Type    string
	Version uint32
	Advance uint64 // number of the last commit of the run's progress, or 0
	Entry   uint64 // number of the last input, such as a signal, that the run has consumed
	// Correlation is the correlation id in all events of the run and of its effects.
	Correlation string
	History     []Range
	Ended       bool
	// Feature is the cluster's feature level when the run was assigned.
	Feature uint32
	// Rules is the version of the replay algorithm that the run uses (see package replayrules). 0 means that no
	// version is set. The worker's first commit may then set one; otherwise version 1 applies.
	Rules uint32
}

// ReplayRules returns the rules of an assigned run. The leader names none for a run that was started before runs had keys.
func (r *Run) ReplayRules() uint32 {
	if r.Rules == 0 && r.Advance == 0 {
		return replayrules.AllInputs // the newest rules that need no key
	}
	return max(replayrules.EachInput, r.Rules)
}

// Range is a range of revisions, both ends included, in the stream that stores a run's history (run/ID).
type Range struct {
	From, To event.Revision
	// Since is the journal position from which to search for the range's first event. It is 0 if no such position
	// is known.
	Since event.Position
}

// Entry is an input, such as a signal or a fired timer, that has arrived for a run and was not consumed yet. When a
// worker's commit consumes the entry, the entry becomes an event of the history with the same kind, time and data.
type Entry struct {
	Number uint64 // counts from 1 within the run
	Kind   string
	Time   time.Time
	Data   []byte // the input's data, as JSON
}

// QueryOpenSteps is a built-in query that lists a run's steps that have no result yet. Its input may have a
// step's name and a result. The query then checks that the workflow's code can decode that result.
const QueryOpenSteps = "edri.steps"
