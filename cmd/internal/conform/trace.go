package conform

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
	"github.com/edri-io/edri/workflows"
)

// traceLine has the run's id and number, the step's sequence number and name, and the attempt.
var traceLine = regexp.MustCompile(`^(\S+)/(\d+)/(\d+) (\S+) (\d+)\n$`)

// attempt is a line of the trace: the program began a step's function.
type attempt struct {
	run         client.RunID
	seq, number uint64
	step        string
}

func (a attempt) String() string {
	return fmt.Sprintf("attempt %d of step %s (operation %d of run %s)", a.number, a.step, a.seq, a.run.ID)
}

// traced returns the attempts of the play's run and its descendants.
func (p *play) traced() (attempts []attempt, err error) {
	text, err := os.ReadFile(p.tracePath())
	if err != nil {
		return nil, err
	}
	number := func(digits string) uint64 {
		n, _ := strconv.ParseUint(digits, 10, 64) // too many digits match no history
		return n
	}
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, p.id+"/") || !strings.HasSuffix(line, "\n") {
			continue
		}
		m := traceLine.FindStringSubmatch(line)
		if m == nil {
			return nil, fmt.Errorf("the trace has the line %q; write the effect id, the step's name and the attempt's number", line)
		}
		attempts = append(attempts, attempt{client.RunID{ID: m[1], Number: number(m[2])}, number(m[3]), number(m[5]), m[4]})
	}
	return attempts, nil
}

// checkAttempts compares the attempts that began with those that the histories have.
func (p *play) checkAttempts(ctx context.Context) error {
	attempts, err := p.traced()
	if err != nil {
		return err
	}
	ended, err := p.endedAttempts(ctx, p.first)
	if err != nil {
		return err
	}
	for a, completed := range ended {
		if completed && !slices.Contains(attempts, a) {
			return fmt.Errorf("%v has a result, but no line in the trace", a)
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
		if ended, err = p.endedAttempts(ctx, a.run); err != nil {
			return err
		}
		if _, ok := ended[a]; !ok {
			return fmt.Errorf("%v began, and was lost although the program lives", a)
		}
	}
	return nil
}

// endedAttempts returns the attempts whose own end is in a run's history, and whether each completed.
func (p *play) endedAttempts(ctx context.Context, run client.RunID) (map[attempt]bool, error) {
	history, err := p.history(ctx, run)
	ended := map[attempt]bool{}
	for _, e := range history {
		if s, ok := endOfAttempt(e); ok && (s.Error == nil || s.Error.Type != workflows.ErrorUnknown) {
			ended[attempt{run, s.Seq, uint64(s.Attempt), s.Name}] = s.Error == nil
		}
	}
	return ended, err
}

func endOfAttempt(e event.Recorded) (s workflows.StepRecord, ok bool) {
	kind := strings.TrimPrefix(e.Type, workflows.HistoryPrefix)
	ok = (kind == workflows.KindStepCompleted || kind == workflows.KindStepFailed) && json.Unmarshal(e.Data, &s) == nil
	return s, ok
}
