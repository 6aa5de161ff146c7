package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

const (
	// openStepsTimeout is how long a worker may take to say which steps of a run have no result yet.
	openStepsTimeout = 5 * time.Second
	// maxStepsListed is the maximum number of steps that an error message lists.
	maxStepsListed = 20
)

// StepToComplete is a step to which a person gives a result.
type StepToComplete struct {
	Run    string
	Number uint64 // the run's number; 0 means the latest run with the id
	Name   string
	Seq    uint64 // the step's sequence number; 0 means the only unfinished step with this name
	Result []byte // JSON; empty if the step is given an error
}

// FoundStep identifies a step for the operation that completes it.
type FoundStep struct {
	Number  uint64         // the run's number
	Seq     uint64         // the step's sequence number, or 0 if it is unknown
	Through event.Revision // the last revision of the run's history at the time of the search
}

// FindStep finds the open (unfinished) step that s describes. It returns check_failed if no step matches,
// or if several do.
//
// It asks a worker that has the run's code. If no worker can answer, it reads the history. The history lacks steps
// that the code has requested but not yet recorded, so FindStep then assumes that an unrecorded step is open.
//
// The node must be the leader. The caller must first wait until the node has applied all commits that the
// answer should reflect.
func (e *Engine) FindStep(ctx context.Context, s StepToComplete) (FoundStep, error) {
	d := e.leading.Load()
	if d == nil {
		return FoundStep{}, event.Errorf(event.CodeNotLeader, "this node does not lead")
	}
	r, err := d.runningNow(s.Run, s.Number)
	if err == nil {
		err = cmp.Or(event.CheckName("step", s.Name), check.JSON("result", s.Result))
	}
	if err != nil {
		return FoundStep{}, err
	}
	found := FoundStep{Number: r.Number, Seq: s.Seq, Through: r.History[len(r.History)-1].To}
	open, known, err := e.askOpenSteps(ctx, r, &s)
	if err == nil && !known {
		open, err = d.stepsBegun(r)
	}
	if err != nil {
		return FoundStep{}, err
	}
	var meant []history.OpenStep
	for _, o := range open {
		if o.Name == s.Name && (s.Seq == 0 || s.Seq == o.Seq) {
			meant = append(meant, o)
		}
	}
	switch {
	case len(meant) == 1:
		found.Seq = meant[0].Seq
	case len(meant) > 1:
		err = event.Errorf(event.CodeCheckFailed, "run %s has %d open steps %s: choose one by its number (seq): %s", r.Name(), len(meant), s.Name, listSteps(meant))
	case known && len(open) == 0:
		err = event.Errorf(event.CodeCheckFailed, "run %s has no open step", r.Name())
	case known:
		err = event.Errorf(event.CodeCheckFailed, "run %s has no such open step; open are: %s", r.Name(), listSteps(open))
	}
	return found, err
}

func (d *dispatcher) runningNow(id string, number uint64) (*rows.Run, error) {
	v := d.node.View()
	defer v.Close()
	r, err := rows.FindRun(v, rows.Target{ID: []byte(id), Number: number})
	if err == nil && r.Status != rows.StatusRunning {
		err = event.Errorf(event.CodeRunEnded, "run %s has ended: %s", r.Name(), r.Status)
	}
	return r, err
}

func listSteps(steps []history.OpenStep) string {
	var list []string
	for _, s := range steps[:min(len(steps), maxStepsListed)] {
		text := fmt.Sprintf("%d %s", s.Seq, s.Name)
		if s.Attempt > 1 {
			text += fmt.Sprintf(" (attempt %d)", s.Attempt)
		}
		list = append(list, text)
	}
	if len(steps) > maxStepsListed {
		list = append(list, "…")
	}
	return strings.Join(list, ", ")
}

// askOpenSteps asks a worker which steps of a run have no result yet. The second result is false if no worker can
// answer.
func (e *Engine) askOpenSteps(ctx context.Context, r *rows.Run, s *StepToComplete) (open []history.OpenStep, known bool, err error) {
	var input jsonwrite.Object
	input.String("name", s.Name).JSON("result", s.Result)
	limited, cancel := context.WithTimeout(ctx, openStepsTimeout)
	defer cancel()
	result, failure, err := e.Query(limited, string(r.ID), r.Number, run.QueryOpenSteps, input.Done())
	switch {
	case ctx.Err() != nil:
		return nil, false, ctx.Err()
	case errors.Is(err, context.DeadlineExceeded), event.CodeOf(err) == event.CodeUnavailable, failure != nil:
		return nil, false, nil // the worker may be too old for this query, or the run's code cannot continue
	case err != nil:
		return nil, false, err
	}
	if refusal := jsonread.Member(result, "refusal"); refusal.Kind == '"' {
		return nil, false, check.Invalid("%s", refusal.Text())
	}
	steps := jsonread.Member(result, "steps")
	list := jsonread.Reader{Rest: steps.Raw}
	list.Array(func(int) {
		step := list.Value().Raw
		open = append(open, history.OpenStep{Seq: jsonread.NumberOf(step, "seq"), Name: jsonread.Member(step, "name").Text(), Attempt: jsonread.NumberOf(step, "attempt")})
	})
	// If the answer has no list of steps, the workflow's code has a query with the same name as the built-in query. The
	// steps then count as unknown.
	return open, steps.Kind == '[', nil
}

// stepsBegun returns the steps that appear in a run's history or among its pending inputs, and have no result yet.
func (d *dispatcher) stepsBegun(r *rows.Run) (open []history.OpenStep, err error) {
	v := d.node.View()
	defer v.Close()
	s := history.Begun{BySeq: map[uint64]int{}}
	err = history.EachEvent(v, r, func(at event.Revision, e *event.Event) error {
		s.Add(at, strings.TrimPrefix(e.Type, run.HistoryPrefix), e.Data)
		return nil
	})
	if err != nil {
		return nil, err
	}
	entries, err := rows.EntriesOf(v, r.Number, r.Read+1)
	for _, e := range entries {
		s.Add(0, e.Kind, e.Data)
	}
	for _, b := range s.Steps {
		if !b.Ended {
			open = append(open, b.OpenStep)
		}
	}
	return open, err
}
