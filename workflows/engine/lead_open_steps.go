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
)

const (
	// askSteps is how long a worker may take to say which steps are open.
	askSteps = 5 * time.Second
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
		err = cmp.Or(event.CheckName("step", s.Name), checkJSON("result", s.Result))
	}
	if err != nil {
		return FoundStep{}, err
	}
	found := FoundStep{Number: r.number, Seq: s.Seq, Through: r.history[len(r.history)-1].To}
	open, known, err := e.askOpenSteps(ctx, r, &s)
	if err == nil && !known {
		open, err = d.stepsBegun(r)
	}
	if err != nil {
		return FoundStep{}, err
	}
	var meant []openStep
	for _, o := range open {
		if o.name == s.Name && (s.Seq == 0 || s.Seq == o.seq) {
			meant = append(meant, o)
		}
	}
	switch {
	case len(meant) == 1:
		found.Seq = meant[0].seq
	case len(meant) > 1:
		err = event.Errorf(event.CodeCheckFailed, "run %s has %d open steps %s: choose one by its number (seq): %s", r.name(), len(meant), s.Name, listSteps(meant))
	case known && len(open) == 0:
		err = event.Errorf(event.CodeCheckFailed, "run %s has no open step", r.name())
	case known:
		err = event.Errorf(event.CodeCheckFailed, "run %s has no such open step; open are: %s", r.name(), listSteps(open))
	}
	return found, err
}

func (d *dispatcher) runningNow(id string, number uint64) (*run, error) {
	v := d.node.View()
	defer v.Close()
	r, err := findRun(v, target{[]byte(id), number})
	if err == nil && r.status != statusRunning {
		err = event.Errorf(event.CodeRunEnded, "run %s has ended: %s", r.name(), r.status)
	}
	return r, err
}

func listSteps(steps []openStep) string {
	var list []string
	for _, s := range steps[:min(len(steps), maxStepsListed)] {
		text := fmt.Sprintf("%d %s", s.seq, s.name)
		if s.attempt > 1 {
			text += fmt.Sprintf(" (attempt %d)", s.attempt)
		}
		list = append(list, text)
	}
	if len(steps) > maxStepsListed {
		list = append(list, "…")
	}
	return strings.Join(list, ", ")
}

// askOpenSteps asks a worker for the open steps of a run; known is false if none can say it.
func (e *Engine) askOpenSteps(ctx context.Context, r *run, s *StepToComplete) (open []openStep, known bool, err error) {
	var input jsonwrite.Object
	input.String("name", s.Name).JSON("result", s.Result)
	limited, cancel := context.WithTimeout(ctx, askSteps)
	defer cancel()
	result, failure, err := e.Query(limited, string(r.id), r.number, workflows.QueryOpenSteps, input.Done())
	switch {
	case ctx.Err() != nil:
		return nil, false, ctx.Err()
	case errors.Is(err, context.DeadlineExceeded), event.CodeOf(err) == event.CodeUnavailable, failure != nil:
		return nil, false, nil // the worker may be an older one, or the code cannot go on
	case err != nil:
		return nil, false, err
	}
	if refusal := member(result, "refusal"); refusal.kind == '"' {
		return nil, false, invalid("%s", refusal.text())
	}
	steps := member(result, "steps")
	list := jsonReader{rest: steps.raw}
	list.array(func(int) {
		step := list.value().raw
		open = append(open, openStep{numberOf(step, "seq"), member(step, "name").text(), numberOf(step, "attempt")})
	})
	return open, steps.kind == '[', nil // else the code has a query of that name
}

// stepsBegun returns the steps that have no result by the history of a run, as far as something of
// them is recorded.
func (d *dispatcher) stepsBegun(r *run) (open []openStep, err error) {
	v := d.node.View()
	defer v.Close()
	s := begun{bySeq: map[uint64]int{}}
	err = eachEvent(v, r, func(at event.Revision, e *event.Event) error {
		s.add(at, strings.TrimPrefix(e.Type, workflows.HistoryPrefix), e.Data)
		return nil
	})
	if err != nil {
		return nil, err
	}
	entries, err := entriesOf(v, r.number, r.read+1)
	for _, e := range entries {
		s.add(0, e.Kind, e.Data)
	}
	for _, b := range s.steps {
		if !b.ended {
			open = append(open, b.openStep)
		}
	}
	return open, err
}
