package driver

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
)

// traceLine has the effect id, the step's name, and the attempt.
var traceLine = regexp.MustCompile(`^(\S+) (\S+) (\d+)\n$`)

// attempt is a line of the trace: the program began a step's function.
type attempt struct {
	effectID, step string
	number         int
}

func (a attempt) String() string {
	return fmt.Sprintf("attempt %d of step %s (effect id %s)", a.number, a.step, a.effectID)
}

// traced returns the attempts of the play's run and its descendants.
func (p *play) traced() (attempts []attempt, err error) {
	text, err := os.ReadFile(p.tracePath())
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, p.id+"/") || !strings.HasSuffix(line, "\n") {
			continue
		}
		m := traceLine.FindStringSubmatch(line)
		if m == nil {
			return nil, fmt.Errorf("the trace has the line %q; write the effect id, the step's name and the attempt's number", line)
		}
		number, _ := strconv.Atoi(m[3]) // too many digits match no history
		attempts = append(attempts, attempt{m[1], m[2], number})
	}
	return attempts, nil
}

// checkAttempts compares the attempts that began with those that the histories have.
func (p *play) checkAttempts(ctx context.Context) error {
	ended, err := p.endedAttempts(ctx)
	if err != nil {
		return err
	}
	attempts, err := p.traced()
	if err != nil {
		return err
	}
	for _, e := range ended {
		if e.completed && !slices.ContainsFunc(attempts, e.is) {
			return fmt.Errorf("%v has a result, but no line in the trace", e.hashed)
		}
	}
	for i, a := range attempts {
		if a.step == "once" && slices.ContainsFunc(attempts[:i], func(b attempt) bool { return b.step == a.step }) {
			return fmt.Errorf("%v: the step runs at most once, and began twice", a)
		}
		if p.mode == kill {
			continue
		}
		if slices.Contains(attempts[:i], a) {
			return fmt.Errorf("%v began twice", a)
		}
		if !slices.ContainsFunc(ended, func(e endedAttempt) bool { return e.is(a) }) {
			return fmt.Errorf("%v began, and was lost although the program lives", a)
		}
	}
	return nil
}

// endedAttempt is an attempt whose own end is in a history. Its worker gave it one of two effect ids.
type endedAttempt struct {
	hashed, counted attempt
	completed       bool
}

func (e endedAttempt) is(a attempt) bool { return a == e.hashed || a == e.counted }

// endedAttempts returns those of the play's run and its descendants.
func (p *play) endedAttempts(ctx context.Context) (ended []endedAttempt, err error) {
	for run, err := range p.client.ListRuns(ctx, fmt.Sprintf("id prefix %q", p.id), client.ListOptions{}) {
		if err != nil {
			return nil, err
		}
		if root, _, _ := strings.Cut(run.ID, "/"); root != p.id {
			continue
		}
		id := client.RunID{ID: run.ID, Number: run.Number}
		history, err := p.history(ctx, id)
		if err != nil {
			return nil, err
		}
		ended = append(ended, endedIn(id, history)...)
	}
	return ended, nil
}

func endedIn(run client.RunID, history []event.Recorded) (ended []endedAttempt) {
	hashes := map[uint64]ids.Hash{}
	for i := range history {
		for call := range ids.CallsOf(&history[i].Event) {
			hashes[call.Seq] = call.Hash
		}
	}
	for _, e := range history {
		if s, ok := endOfAttempt(e); ok && (s.Error == nil || s.Error.Type != workflows.ErrorUnknown) {
			ended = append(ended, endedAttempt{
				hashed:    attempt{ids.Step(run.ID, hashes[s.Seq]), s.Name, s.Attempt},
				counted:   attempt{fmt.Sprintf("%s/%d/%d", run.ID, run.Number, s.Seq), s.Name, s.Attempt},
				completed: s.Error == nil,
			})
		}
	}
	return ended
}

func endOfAttempt(e event.Recorded) (s run.StepRecord, ok bool) {
	kind := strings.TrimPrefix(e.Type, workflows.HistoryPrefix)
	ok = (kind == workflows.KindStepCompleted || kind == workflows.KindStepFailed) && json.Unmarshal(e.Data, &s) == nil
	return s, ok
}
