package engine

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// joinCurrent is Join for a worker of this release.
func (e *Engine) joinCurrent(w run.Worker) (*Session, error) {
	w.Rules, w.FirstRules = replayrules.Newest, replayrules.Newest
	return e.Join(w)
}

func TestOnlyAWorkerThatBeginsRunsWithTheNewestRulesJoins(t *testing.T) {
	t.Parallel()
	o := setupOffice(t)
	for name, c := range map[string]struct {
		rules, first uint32
		refusal      string
	}{
		"a declared worker of 0.7.0":    {7, 7, ""},
		"an undeclared worker of 0.7.0": {7, 5, `declare defaults="0.7"`},
		"a worker of 0.6":               {5, 0, "upgrade its SDK"},
		"a worker of the first release": {0, 0, "upgrade its SDK"},
		"a worker of a later release":   {99, 99, "does not know the rules 99"},
	} {
		_, err := o.engine.Join(run.Worker{Rules: c.rules, FirstRules: c.first, Workflows: []run.Workflow{{Type: "order", Version: 1}}})
		if c.refusal == "" && err == nil {
			continue
		}
		if c.refusal == "" || event.CodeOf(err) != event.CodeInvalid || !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%s: got %v, want %q", name, err, c.refusal)
		}
	}
}
