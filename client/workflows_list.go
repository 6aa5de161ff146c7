package client

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"strings"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
)

const (
	workflowsList  nodes.Unary[edriv1.ListRunsRequest, edriv1.ListRunsResponse] = rpcnames.WorkflowsListProcedure
	workflowsReset nodes.Unary[edriv1.ResetRun, edriv1.RunStarted]              = rpcnames.WorkflowsResetProcedure
	workflowsRetry nodes.Unary[edriv1.RetryRun, edriv1.RunChanged]              = rpcnames.WorkflowsRetryProcedure
)

// ListOptions say how runs are listed.
type ListOptions struct {
	// Page is how many runs one call asks for, at most 1,000. The default is 100.
	Page int
	// Cursor is where an earlier list with the same filter ended; see RunPage.
	Cursor      string
	Consistency Consistency // how fresh the answer must be
	// OldestFirst lists the first started runs first, whatever the filter.
	OldestFirst bool
}

// RunPage is a part of a list of runs.
type RunPage struct {
	Runs []Run // Run.Open is not set
	// Cursor continues with the next runs; empty means that there are no more. A page may have few runs, or none, and
	// still have a Cursor.
	Cursor string
}

// RunPages returns pages of the runs that match a filter, such as
//
//	status = "running" and type in ("order", "return") and started >= "2026-01-01"
//
// The most recently started runs come first. If the filter narrows the list only by a range or
// prefix of an attribute, the runs with its highest value come first. The sequence ends after the
// first error.
func (c *Client) RunPages(ctx context.Context, filter string, o ListOptions) iter.Seq2[RunPage, error] {
	return func(yield func(RunPage, error) bool) {
		request := &edriv1.ListRunsRequest{
			Filter: filter, Limit: uint32(max(o.Page, 0)), Cursor: o.Cursor, OldestFirst: o.OldestFirst,
		}
		for {
			m, err := nodes.Invoke(ctx, c.askState(nodes.FromNode, o.Consistency, &request.Consistency), workflowsList, request)
			var page RunPage
			if err == nil {
				page, err = newRunPage(m)
			}
			if !yield(page, err) || err != nil || page.Cursor == "" {
				return
			}
			request.Cursor = page.Cursor
		}
	}
}

func newRunPage(m *edriv1.ListRunsResponse) (RunPage, error) {
	page := RunPage{Cursor: m.Cursor}
	for _, run := range m.Runs {
		r, err := newRun(run)
		if err != nil {
			return page, err
		}
		page.Runs = append(page.Runs, r)
	}
	return page, nil
}

// ListRuns returns the runs that match a filter. It fetches pages as the caller iterates; see
// RunPages. The sequence ends after the first error.
func (c *Client) ListRuns(ctx context.Context, filter string, o ListOptions) iter.Seq2[Run, error] {
	return func(yield func(Run, error) bool) {
		for page, err := range c.RunPages(ctx, filter, o) {
			if err != nil {
				yield(Run{}, err)
				return
			}
			for _, r := range page.Runs {
				if !yield(r, nil) {
					return
				}
			}
		}
	}
}

// Reset names the point to which a run is reset.
type Reset struct {
	// These fields choose how much of the history to keep. Set Revision to the last event to keep. Alternatively,
	// identify a step by its name (Step) or sequence number (Seq), to keep the history before the step's first attempt.
	Revision event.Revision
	Step     string
	Seq      uint64
	Reason   string
	// DropSignals drops the signals that arrived after the reset point. By default the new run receives them again.
	DropSignals bool
	// Repeat names the at-most-once steps that may run again. The reset is refused if it would repeat any other.
	Repeat []string
	// Accept lists the risks that the caller accepts. Any other risk refuses the reset, except that calls get new effect ids.
	Accept run.Risks
	// Strict refuses the reset unless a connected worker has replayed it first.
	Strict bool
}

// ResetRun ends a run, if it has not ended, and starts a new run with the same ID and the beginning of its history. The
// new run continues from there and repeats the later steps. If the run is not the latest run with its ID, the error is
// check_failed.
func (c *Client) ResetRun(ctx context.Context, run RunID, to Reset) (RunID, error) {
	request, err := c.resetMessage(ctx, run, to)
	if err != nil {
		return RunID{}, err
	}
	run.Number = request.Number
	return c.replaceRun(ctx, run, func(ctx context.Context, n *nodes.Server) (uint64, error) {
		response, err := workflowsReset.Call(ctx, n, request)
		return response.GetNumber(), err
	})
}

func (c *Client) resetMessage(ctx context.Context, run RunID, to Reset) (*edriv1.ResetRun, error) {
	if to.Revision == 0 || run.Number == 0 {
		// Look up the run's number, so that a retry does not reset the new run that the first attempt started.
		r, err := c.Run(ctx, run, Linearizable)
		if err != nil {
			return nil, err
		}
		run = r.RunID
		if to.Revision == 0 {
			if to.Revision, err = c.resetPoint(ctx, r, to); err != nil {
				return nil, err
			}
		}
	}
	return &edriv1.ResetRun{
		Id: run.ID, Number: run.Number, Revision: uint64(to.Revision), Reason: to.Reason, DropSignals: to.DropSignals,
		Repeat: to.Repeat, Accept: to.Accept.Names(), Strict: to.Strict,
	}, nil
}

// replaceRun makes a call that replaces a run with a new run. run.Number must be set, so that a retry cannot replace
// the new run.
func (c *Client) replaceRun(ctx context.Context, run RunID, call func(context.Context, *nodes.Server) (uint64, error)) (RunID, error) {
	var next uint64
	unsure := false
	err := c.cluster.Repeat(ctx, func(ctx context.Context, n *nodes.Server) (err error) {
		next, err = call(ctx, n)
		unsure = unsure || rpcerr.MayHaveHappened(err)
		return err
	})
	if code := event.CodeOf(err); unsure && (code == event.CodeCheckFailed || code == event.CodeRunEnded) {
		if r, failed := c.Run(ctx, run, Linearizable); failed == nil && r.Next != 0 {
			return RunID{ID: run.ID, Number: r.Next}, nil
		}
		err = event.Errorf(event.CodeOutcomeUnknown, "an earlier try may have repaired run %s/%d; the last try was refused: %v", run.ID, run.Number, err)
	}
	return RunID{ID: run.ID, Number: next}, err
}

// resetPoint returns the revision before the first event of a step.
func (c *Client) resetPoint(ctx context.Context, r Run, to Reset) (event.Revision, error) {
	if (to.Step == "") == (to.Seq == 0) {
		return 0, event.Errorf(event.CodeInvalid, "reset: give exactly one of a revision, a step's name or a step's number")
	}
	before := event.Revision(0)
	for e, err := range c.History(ctx, r.ID, r.History) {
		if err != nil {
			return 0, err
		}
		if s, ok := stepOf(&e); ok && (to.Step != "" && s.Name == to.Step || to.Seq != 0 && s.Seq == to.Seq) {
			return before, nil
		}
		before = e.Revision
	}
	what := fmt.Sprintf("step %q", to.Step)
	if to.Step == "" {
		what = fmt.Sprintf("step number %d", to.Seq)
	}
	return 0, event.Errorf(event.CodeNotFound, "the history of run %s/%d has no %s", r.ID, r.Number, what)
}

// resetPointKinds lists the kinds of history events that can mark the point to which a run is reset. They are about
// steps, requests, timers, awaited events, child workflows and queues.
var resetPointKinds = map[string]bool{
	run.KindStepStarted: true, run.KindStepCompleted: true, run.KindStepFailed: true, run.KindStepResolved: true,
	run.KindRequestSent: true, run.KindTimerSet: true, run.KindEventAwaited: true, run.KindChildStarted: true,
	run.KindPermitAsked: true,
}

// stepOf returns the sequence number of the step, timer or other operation that a history event is about. For a step
// or a request, it also returns the name.
func stepOf(e *event.Recorded) (step struct {
	Seq  uint64
	Name string
}, ok bool) {
	kind, ok := strings.CutPrefix(e.Type, run.HistoryPrefix)
	return step, ok && resetPointKinds[kind] && json.Unmarshal(e.Data, &step) == nil
}
