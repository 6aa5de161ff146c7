package client

import (
	"context"
	"encoding/json"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/workflows"
	runwire "github.com/edri-io/edri/workflows/wire"
)

const workflowsGet unary[edriv1.GetRunRequest, edriv1.WorkflowRun] = edriv1connect.WorkflowsGetProcedure

// Run is the state of a run.
type Run struct {
	RunID
	Type    string
	Version uint32
	Status  workflows.Status
	Paused  bool
	Note    string // why it is paused
	Started time.Time
	Ended   time.Time // zero: not ended yet
	// Advance counts the commits that its code has made, Events the events in them.
	Advance, Events uint64
	History         []workflows.Range
	Attributes      map[string]any // a number is a float64, or a json.Number if that would change its digits
	Memo            []byte         // JSON
	Correlation     string
	Result          []byte // JSON
	Err             *workflows.Error
	Parent          string // ID/number
	// ScheduledFor is the scheduled time, if a schedule started this run or one that it continues.
	// Otherwise it is zero.
	ScheduledFor time.Time
	First, Next  uint64 // numbers of the first and the next run in its chain
	Unread       uint64 // entries that it has not consumed
	Open         []OpenItem
	// Original is the run that began the work, before any continue-as-new, retry or reset.
	// It is 0 if there was no retry or reset.
	Original uint64
	// Undone has the revisions since Original that a reset or retry has discarded, or that belong to another use of the id.
	Undone []workflows.Range
	Busy   bool   // steps are under way, or its code is to be called
	Worker string // the worker that holds the run
	// HashedIDs says that the effect ids of its steps are hashes. Otherwise they are counted.
	HashedIDs bool
	// Queued says that it waits for a permit of its workflow's queue. Permits are those that it and its steps have
	// or wait for; lists leave them out.
	Queued  bool
	Permits []workflows.Permit
	// Signals are the names of the signals that its code waits for, as far as they are known.
	Signals []string
	// UnreadSignals counts the signals in its history that its code has not read, by name. Lists and ended
	// runs leave them out.
	UnreadSignals map[string]uint64
	// Unfinished is the work that it has left undone, or would if it ended now.
	Unfinished []workflows.Unfinished
	// Workers is how many workers have its code; nil: the leader was not asked, or does not say.
	Workers *int
	// Failing is the first step that is being retried or blocks the run; nil: none.
	Failing *FailingStep
	// PausedBy and CanceledBy are the principals who have asked for that; empty: nobody with a name.
	PausedBy, CanceledBy string
	// Fault is the beginning of the panic, exception or divergence that has paused it.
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
	Kind string // timer, request, event, child, delay, timeout
	Seq  uint64
	Due  time.Time // of a timer
	What string    // a request's position, a child's ID/number, an event's type
}

// Run returns the state of a run.
func (c *Client) Run(ctx context.Context, run RunID, consistency Consistency) (Run, error) {
	request := &edriv1.GetRunRequest{Id: run.ID, Number: run.Number, Consistency: consistency.wire()}
	m, err := invoke(ctx, c.ask, workflowsGet, request)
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

func rangesOf(list []*edriv1.RevisionRange) []workflows.Range {
	ranges := make([]workflows.Range, len(list))
	for i, r := range list {
		ranges[i] = workflows.Range{From: event.Revision(r.From), To: event.Revision(r.To), Since: event.Position(r.Since)}
	}
	return ranges
}
