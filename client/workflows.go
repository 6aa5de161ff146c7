package client

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"time"
	"uuid"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/runwire"
)

const (
	workflowsDefine          nodes.Unary[edriv1.DefineWorkflow, edriv1.WorkflowDefined]             = rpcnames.WorkflowsDefineProcedure
	workflowsListDefinitions nodes.Unary[edriv1.ListWorkflowsRequest, edriv1.ListWorkflowsResponse] = rpcnames.WorkflowsListDefinitionsProcedure
	workflowsUpdate          nodes.Unary[edriv1.UpdateRun, edriv1.UpdateOutcome]                    = rpcnames.WorkflowsUpdateProcedure
	workflowsQuery           nodes.Unary[edriv1.QueryRunRequest, edriv1.QueryRunResponse]           = rpcnames.WorkflowsQueryProcedure
	workflowsWait            nodes.Unary[edriv1.WaitRunRequest, edriv1.RunOutcome]                  = rpcnames.WorkflowsWaitProcedure
)

// RunID identifies a run by its ID and its number. The number 0 means the latest run with that ID.
type RunID = run.RunID

// StartRunOp returns the operation that starts a run. Operations on runs can be part of any commit, together with
// appends. Unlike with StartRun, s.ID must be set.
func StartRunOp(s run.Start) Op {
	m, err := runwire.StartMessage(s)
	if err != nil {
		return Op{err: err}
	}
	if s.Signal != nil {
		if err := lossless.Refusal(s.Signal.Input); err != nil {
			return Op{err: err}
		}
	}
	return keyOp(ops.StartRun, m)
}

// SignalRunOp returns the operation that sends a run a signal.
func SignalRunOp(run RunID, s run.Signal) Op {
	if err := lossless.Refusal(s.Input); err != nil {
		return Op{err: err}
	}
	return keyOp(ops.SignalRun, &edriv1.SignalRun{Id: run.ID, Number: run.Number, Signal: runwire.SignalMessage(&s), Follow: follows(run)})
}

// follows reports whether a call goes to the run's last successor. A run without a number is the latest already.
func follows(run RunID) bool { return run.Number != 0 }

// StartRun starts a run and returns its ID and number. It takes effect once, even if the client must resend it. A start
// without an ID gets a new one. The boolean result is true if this call started the run, and false if the run existed
// already.
func (c *Client) StartRun(ctx context.Context, s run.Start) (run RunID, byThis bool, err error) {
	if s.ID == "" {
		s.ID = ids.DefaultRunID(s.Cause, uuid.NewV7().String())
	}
	r, err := c.commitOne(ctx, StartRunOp(s))
	return RunID{ID: s.ID, Number: r.Run}, r.Started, err
}

func (c *Client) commitOne(ctx context.Context, op Op) (OpResult, error) {
	result, err := c.Commit(ctx, op)
	if err != nil {
		return OpResult{}, err
	}
	return result.Results[0], nil
}

// SignalRun sends a signal to a run. The run gets it once, even if the client must resend it.
func (c *Client) SignalRun(ctx context.Context, run RunID, s run.Signal) error {
	_, err := c.commitOne(ctx, SignalRunOp(run, s))
	return err
}

// CancelRun asks a run's code to clean up and end; a run that waits for its delayed start ends at once. It is safe to
// repeat.
func (c *Client) CancelRun(ctx context.Context, run RunID, reason string) error {
	_, err := c.commitOne(ctx, keyOp(ops.CancelRun, &edriv1.CancelRun{Id: run.ID, Number: run.Number, Reason: reason, Follow: follows(run)}))
	return err
}

// TerminateRun ends a run at once.
func (c *Client) TerminateRun(ctx context.Context, run RunID, reason string) error {
	_, err := c.commitOne(ctx, keyOp(ops.TerminateRun, &edriv1.TerminateRun{Id: run.ID, Number: run.Number, Reason: reason}))
	return err
}

// PauseRun pauses a run. The note tells operators why.
func (c *Client) PauseRun(ctx context.Context, run RunID, note string) error {
	_, err := c.commitOne(ctx, keyOp(ops.PauseRun, &edriv1.PauseRun{Id: run.ID, Number: run.Number, Paused: true, Note: note}))
	return err
}

// ResumeRun resumes a paused run. The error is check_failed if that would repeat an at-most-once step that
// may have taken effect: use RetryRunRepeating or CompleteStep then.
func (c *Client) ResumeRun(ctx context.Context, run RunID, note string) error {
	_, err := c.commitOne(ctx, keyOp(ops.PauseRun, &edriv1.PauseRun{Id: run.ID, Number: run.Number, Note: note}))
	return err
}

// RetryRun resumes a run that was paused by its code or by a step. The step gets new attempts.
//
// The error is check_failed if the run is not paused, or was paused by PauseRun. For a failed run, use RetryFailedRun.
// Like ResumeRun, it refuses to repeat an at-most-once step that may have taken effect.
func (c *Client) RetryRun(ctx context.Context, run RunID, note string) error {
	return c.RetryRunRepeating(ctx, run, nil, note)
}

// RetryRunRepeating is like RetryRun, but may repeat the listed at-most-once steps. Name the steps as in
// RunRetry.Repeat.
func (c *Client) RetryRunRepeating(ctx context.Context, id RunID, repeat []string, note string) error {
	r, err := c.Run(ctx, id, Linearizable)
	if err != nil {
		return err
	}
	if r.Status != run.Running {
		return event.Errorf(event.CodeRunEnded, "run %s/%d has ended: %s", r.ID, r.Number, r.Status)
	}
	_, err = c.RetryFailedRunWith(ctx, r.RunID, RunRetry{Note: note, Repeat: repeat})
	return err
}

// RetryStep ends the backoff of a failed step, so that its next attempt begins at once. With seq 0
// it does so for all steps of the run. The error is check_failed if no such step waits.
func (c *Client) RetryStep(ctx context.Context, run RunID, seq uint64) error {
	_, err := c.commitOne(ctx, keyOp(ops.RetryStep, &edriv1.RetryStep{Id: run.ID, Number: run.Number, Seq: seq}))
	return err
}

// DeleteRun deletes a run that has ended. Its history, output and requests follow within seconds, unless
// the cluster keeps them (Retention.KeepRunHistory).
func (c *Client) DeleteRun(ctx context.Context, run RunID) error {
	_, err := c.commitOne(ctx, keyOp(ops.DeleteRun, &edriv1.DeleteRun{Id: run.ID, Number: run.Number}))
	return err
}

// UpdateRun asks a run's code to change something, and returns its answer. If the update is refused
// or fails, the error is a *workflows.Error. Calls with the same id count as one update. An id that belongs to an update
// with another name fails with id_conflict.
func (c *Client) UpdateRun(ctx context.Context, run RunID, id, name string, input []byte) ([]byte, error) {
	if id == "" {
		id = uuid.NewV7().String()
	}
	request := &edriv1.UpdateRun{Id: run.ID, Number: run.Number, UpdateId: id, Name: name, Input: string(input), Follow: follows(run)}
	var m *edriv1.UpdateOutcome
	err := c.cluster.RepeatAt(ctx, c.cluster.Servers.Any, nodes.Lasting, func(ctx context.Context, n *nodes.Server) error {
		response, err := workflowsUpdate.Call(ctx, n, request)
		if err == nil {
			m = response
		}
		return err
	})
	if event.CodeOf(err) == event.CodeOutcomeUnknown {
		err = nodes.ExplainSlowRun(ctx, err, fmt.Sprintf("run %s has not answered update %s yet, and may still take it", run.ID, name))
	}
	if err != nil {
		return nil, err
	}
	return answerOf(m.Result, m.Error)
}

// QueryRun sends a query to a run's code and returns the answer. It needs a worker with the run's
// version. If there is none before ctx ends, the error is unavailable.
//
// If the run has continued as new, or was retried or reset, the run that has taken over answers; see QueryExactRun.
func (c *Client) QueryRun(ctx context.Context, run RunID, name string, input []byte) ([]byte, error) {
	return c.queryRun(ctx, &edriv1.QueryRunRequest{Id: run.ID, Number: run.Number, Name: name, Input: string(input), Follow: follows(run)})
}

// QueryExactRun is like QueryRun, but asks the run with the given number, even if another run has taken over from it.
func (c *Client) QueryExactRun(ctx context.Context, run RunID, name string, input []byte) ([]byte, error) {
	return c.queryRun(ctx, &edriv1.QueryRunRequest{Id: run.ID, Number: run.Number, Name: name, Input: string(input)})
}

func (c *Client) queryRun(ctx context.Context, request *edriv1.QueryRunRequest) ([]byte, error) {
	m, err := nodes.Invoke(ctx, c.cluster.Ask, workflowsQuery, request)
	if err != nil {
		return nil, nodes.Unavailable(ctx, err)
	}
	return answerOf(m.Result, m.Error)
}

func answerOf(result, failure string) ([]byte, error) {
	e, err := runwire.ParseError(failure)
	if err != nil {
		return nil, err
	}
	if e != nil {
		return nil, e
	}
	return []byte(result), nil
}

// Define implements workflows.Cluster.
func (c *Client) Define(ctx context.Context, d run.Definition) error {
	return runwire.Define(d, func(m *edriv1.DefineWorkflow) (kept bool, err error) {
		response, err := nodes.Invoke(ctx, c.cluster.Repeat, workflowsDefine, m)
		return response.GetKeptQueue() != "", err
	})
}

// Definitions returns the workflows that are known, in the order of their names.
func (c *Client) Definitions(ctx context.Context) ([]run.Definition, error) {
	response, err := nodes.Invoke(ctx, c.cluster.Ask, workflowsListDefinitions, &edriv1.ListWorkflowsRequest{})
	if err != nil {
		return nil, err
	}
	var list []run.Definition
	for _, m := range response.Workflows {
		d := run.Definition{
			Name: m.Name, Version: m.Version, Description: m.Description,
			RetentionAge: time.Duration(m.RetentionAge), RetentionCount: m.RetentionCount,
			Attributes: map[string]run.AttributeType{},
		}
		if q := m.Queue; q.GetName() != "" {
			d.Queue = run.QueueStatus{Name: q.Name, Limits: runwire.LimitsOf(q.Limits)}.Queue()
			d.KeyAttribute = m.KeyAttribute
		}
		for _, a := range m.Attributes {
			d.Attributes[a.Name] = runwire.AttributeTypeOf(a.Type)
		}
		list = append(list, d)
	}
	return list, nil
}

// History implements workflows.Cluster.
func (c *Client) History(ctx context.Context, id string, ranges []run.Range) iter.Seq2[event.Recorded, error] {
	return func(yield func(event.Recorded, error) bool) {
		if len(ranges) == 0 {
			return
		}
		rest := ranges
		q := Query{Stream: run.HistoryStream(id), From: ranges[0].Since, Consistency: Linearizable}
		for e, err := range c.Read(ctx, q) {
			if err != nil {
				yield(event.Recorded{}, err)
				return
			}
			for len(rest) > 0 && e.Revision > rest[0].To {
				rest = rest[1:]
			}
			if len(rest) == 0 {
				return
			}
			if e.Revision < rest[0].From {
				continue
			}
			if !yield(e, nil) || len(rest) == 1 && e.Revision == rest[0].To {
				return
			}
		}
		if len(rest) > 0 {
			yield(event.Recorded{}, event.Errorf(event.CodeUnavailable, "the history of run %s is incomplete, or the caller lacks the right to read its workflow", id))
		}
	}
}

const workflowsComplete nodes.Unary[edriv1.CompleteStep, edriv1.StepCompleted] = rpcnames.WorkflowsCompleteProcedure

// Completion is a result or an error that a person supplies for a step, instead of the step's
// function.
type Completion struct {
	Step string // name of the step
	// Seq is the step's sequence number. It may be 0 if only one step with that name is open.
	Seq uint64
	// Result is JSON of the type that the step returns. If it is nil, the code gets Err as the
	// step's error, without another attempt.
	Result json.RawMessage
	Err    *run.Error
	Note   string // the reason, for operators
}

// CompleteStep gives an open step of a run its result or its error. A running attempt ends, and its
// result is dropped. CompleteStep returns the step's sequence number, or 0 if no worker could say
// which step is open. In that case, the next worker of the run completes the first open step with
// that name. Errors:
//
//   - check_failed: the run has no open step with that name, or has several. The error lists their
//     numbers.
//   - invalid: the code cannot decode the result.
//   - outcome_unknown: an answer was lost, and the step is no longer open.
func (c *Client) CompleteStep(ctx context.Context, run RunID, with Completion) (seq uint64, err error) {
	m := &edriv1.CompleteStep{Id: run.ID, Number: run.Number, Step: with.Step, Seq: with.Seq, Result: string(with.Result), Note: with.Note}
	if with.Err != nil {
		failure, err := json.Marshal(with.Err)
		if err != nil {
			return 0, event.Errorf(event.CodeInvalid, "error of step %s: %v", with.Step, err)
		}
		m.Error = string(failure)
	}
	unsure := false
	err = c.cluster.Repeat(ctx, func(ctx context.Context, n *nodes.Server) error {
		response, err := workflowsComplete.Call(ctx, n, m)
		if err != nil {
			unsure = unsure || rpcerr.MayHaveHappened(err)
			return err
		}
		seq = response.Seq
		return nil
	})
	if code := event.CodeOf(err); unsure && (code == event.CodeCheckFailed || code == event.CodeRunEnded) {
		err = event.Errorf(event.CodeOutcomeUnknown, "step %s of run %s may have been completed by a call whose answer was lost: %v", with.Step, run.ID, err)
	}
	return seq, err
}
