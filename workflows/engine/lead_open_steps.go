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
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

const (
	// openStepsTimeout is how long a worker may take to say which steps are open.
	openStepsTimeout = 5 * time.Second
	// maxStepsListed is how many steps an error names.
	maxStepsListed = 20
)

// StepToComplete is a step to which a person gives a result.
type StepToComplete struct {
	Run    string
	Number uint64 // of the run; 0: the last of the id
	Name   string
	Seq    uint64 // 0: the only open one of the name
	Result []byte // JSON; empty: it is an error
}

// FoundStep is the step as an operation names it.
type FoundStep struct {
	Number  uint64         // of the run
	Seq     uint64         // 0: nobody knows
	Through event.Revision // where the run's history ended
}

// FindStep finds the one open step that is meant: check_failed if there is none, or several. A worker
// with the run's code knows. Without one the history says which steps have begun, but not
// which the code has only asked for: so a step of which nothing is recorded is taken for open. The
// node must lead, and have applied all that the answer must reflect.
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

// askOpenSteps asks a worker for the open steps of a run; known is false if none can say it.
func (e *Engine) askOpenSteps(ctx context.Context, r *rows.Run, s *StepToComplete) (open []history.OpenStep, known bool, err error) {
	var input jsonwrite.Object
	input.String("name", s.Name).JSON("result", s.Result)
	limited, cancel := context.WithTimeout(ctx, openStepsTimeout)
	defer cancel()
	result, failure, err := e.Query(limited, string(r.ID), r.Number, workflows.QueryOpenSteps, input.Done())
	switch {
	case ctx.Err() != nil:
		return nil, false, ctx.Err()
	case errors.Is(err, context.DeadlineExceeded), event.CodeOf(err) == event.CodeUnavailable, failure != nil:
		return nil, false, nil // the worker may be an older one, or the code cannot go on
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
	return open, steps.Kind == '[', nil // else the code has a query of that name
}

// stepsBegun returns the steps that have no result by the history of a run, as far as something of
// them is recorded.
func (d *dispatcher) stepsBegun(r *rows.Run) (open []history.OpenStep, err error) {
	v := d.node.View()
	defer v.Close()
	s := history.Begun{BySeq: map[uint64]int{}}
	err = history.EachEvent(v, r, func(at event.Revision, e *event.Event) error {
		s.Add(at, strings.TrimPrefix(e.Type, workflows.HistoryPrefix), e.Data)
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
