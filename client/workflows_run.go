package client

import (
	"context"
	"encoding/json"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/runwire"
)

const workflowsGet nodes.Unary[edriv1.GetRunRequest, edriv1.WorkflowRun] = rpcnames.WorkflowsGetProcedure

// Run is the state of a run.
type Run struct {
	RunID
	Type    string
	Version uint32
	Status  run.Status
	Paused  bool
	Note    string // why it is paused
	Started time.Time
	Ended   time.Time // zero means not ended yet
	// Advance counts the commits that the run's code has made. Events counts the events in these commits.
	Advance, Events uint64
	History         []run.Range
	Attributes      map[string]any // a number is a float64, or a json.Number if that would change its digits
	Memo            []byte         // the run's memo, as JSON
	Correlation     string
	Result          []byte // the workflow's return value, as JSON
	Err             *run.Error
	Parent          string // the parent run, as ID/number
	// ScheduledFor is the scheduled time, if a schedule started this run or one that it continues.
	// Otherwise it is zero.
	ScheduledFor time.Time
	First, Next  uint64 // numbers of the first and the next run in a chain of continued runs
	Unread       uint64 // messages to the run, such as signals, that it has not consumed yet
	Open         []OpenItem
	// Original is the run that began the work, before any continue-as-new, retry or reset.
	// It is 0 if there was no retry or reset.
	Original uint64
	// Undone lists the revision ranges of the history stream that this run ignores. A reset or retry has discarded
	// them, or they belong to an unrelated run with the same ID. The list goes back to the run that began the work
	// (Original).
	Undone []run.Range
	Busy   bool   // steps are running, or the run's code is due to execute
	Worker string // the worker that holds the run
	// HashedIDs is true if the effect ids of the run's steps are hashes. Otherwise they are made from counters.
	HashedIDs bool
	// Defaults is the version of the defaults with which the run began, such as "0.7". It is empty for earlier defaults.
	Defaults string
	// Queued is true if the run waits for its workflow's queue to admit it.
	//
	// A permit is a queue's permission to execute. Permits lists the permits that the run and its steps hold or wait
	// for. It is not set in lists of runs.
	Queued  bool
	Permits []run.Permit
	// Signals are the names of the signals that the run's code waits for, as far as they are known.
	Signals []string
	// UnreadSignals counts, by name, the signals in the run's history that its code has not read. It is not set in
	// lists of runs, or for ended runs.
	UnreadSignals map[string]uint64
	// Unfinished is the work that the run has left undone, or would leave undone if it ended now.
	Unfinished []run.Unfinished
	// Workers is the number of workers that have the run's code. It is nil if the leader was not asked, or did not
	// report it.
	Workers *int
	// Failing is the first step that is being retried or blocks the run, or nil if there is none.
	Failing *FailingStep
	// PausedBy and CanceledBy are the principals that paused or canceled the run. They are empty for anonymous callers.
	PausedBy, CanceledBy string
	// Fault is the beginning of the error message if a panic, an exception or a mismatch during replay has paused the
	// run.
	Fault string
}

// FailingStep is a step whose last attempt has failed.
type FailingStep struct {
	Seq      uint64
	Name     string
	Attempts int
	Error    string // TYPE: MESSAGE, cut after 300 bytes
}

// OpenItem is something that a run waits for.
type OpenItem struct {
	Kind string // what the run waits for: "timer", "request", "event", "child", "delay" or "timeout"
	Seq  uint64
	Due  time.Time // when a timer fires
	What string    // depending on Kind: a request's position, a child's ID/number, or an event's type
}

// Run returns the state of a run.
func (c *Client) Run(ctx context.Context, run RunID, consistency Consistency) (Run, error) {
	request := &edriv1.GetRunRequest{Id: run.ID, Number: run.Number}
	m, err := nodes.Invoke(ctx, c.askState(nodes.FromLeader, consistency, &request.Consistency), workflowsGet, request)
	if err != nil {
		return Run{}, err
	}
	return newRun(m)
}

func newRun(m *edriv1.WorkflowRun) (Run, error) {
	r := Run{
		RunID: RunID{ID: m.Id, Number: m.Number}, Type: m.Type, Version: m.Version, Status: runwire.StatusOf(m.Status), Paused: m.Paused,
		Note: m.Note, Started: timeOf(m.Started), Ended: timeOf(m.Ended), Advance: m.Advance, Events: m.Events,
		Memo: []byte(m.Memo), Correlation: m.Correlation, Result: []byte(m.Result), Parent: m.Parent,
		First: m.First, Next: m.Next, Unread: m.Unread, Busy: m.Busy, Worker: m.Worker, Unfinished: unfinishedOf(m.Unfinished),
		History: rangesOf(m.History), ScheduledFor: timeOf(m.ScheduledFor), Original: m.Original, Undone: rangesOf(m.Undone),
	}
	r.Signals, r.Queued = m.AwaitedSignals, m.Queued
	r.PausedBy, r.CanceledBy = m.PausedBy, m.CanceledBy
	r.HashedIDs = m.HashedIds
	r.Defaults = m.Defaults
	for _, p := range m.Permits {
		r.Permits = append(r.Permits, runwire.PermitOf(p))
	}
	for _, s := range m.UnreadSignals {
		if r.UnreadSignals == nil {
			r.UnreadSignals = map[string]uint64{}
		}
		r.UnreadSignals[s.Name] = s.Count
	}
	r.Fault = m.Fault
	if f := m.Failing; f != nil {
		r.Failing = &FailingStep{Seq: f.Seq, Name: f.Name, Attempts: int(f.Attempts), Error: f.Error}
	}
	if m.Workers != nil {
		r.Workers = new(int(*m.Workers))
	}
	for _, o := range m.Open {
		r.Open = append(r.Open, OpenItem{Kind: openNames[o.Kind], Seq: o.Seq, Due: timeOf(o.Due), What: o.What})
	}
	if m.Attributes != "" {
		if err := json.Unmarshal([]byte(m.Attributes), (*lossless.Attributes)(&r.Attributes)); err != nil {
			return r, event.Errorf(event.CodeUnavailable, "decode attributes: %v", err)
		}
	}
	var err error
	r.Err, err = runwire.ParseError(m.Error)
	return r, err
}

var openNames = map[edriv1.OpenItem_Kind]string{
	edriv1.OpenItem_TIMER: "timer", edriv1.OpenItem_REQUEST: "request", edriv1.OpenItem_EVENT: "event",
	edriv1.OpenItem_CHILD: "child", edriv1.OpenItem_DELAY: "delay", edriv1.OpenItem_TIMEOUT: "timeout",
}

func rangesOf(list []*edriv1.RevisionRange) []run.Range {
	ranges := make([]run.Range, len(list))
	for i, r := range list {
		ranges[i] = run.Range{From: event.Revision(r.From), To: event.Revision(r.To), Since: event.Position(r.Since)}
	}
	return ranges
}
