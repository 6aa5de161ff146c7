package runs

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"sync"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// riskyRunsOffered is how many skipped runs the next dialog offers to retry. Their ids stand in its address.
const riskyRunsOffered = 100

// errNotShown is the result for a run that matches a filter, but that the dialog has not counted.
var errNotShown = errors.New("the dialog has not counted this run")

// runTally counts the results of a change of many runs.
type runTally struct {
	mu                    sync.Mutex
	done, skipped, failed int
	notShown              int            // runs that were left out, because the dialog has not counted them
	first                 error          // of the first run that failed
	risky                 []client.RunID // runs that were skipped for a risk
	risks                 workflows.Risks
	why                   string // of the first risky run
}

func (t *runTally) add(run client.RunID, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	var skipped *explain.SkippedError
	switch {
	case err == nil:
		t.done++
	case errors.Is(err, errNotShown):
		t.notShown++
	case errors.As(err, &skipped) && skipped.Risks != 0:
		t.risky, t.risks, t.why = append(t.risky, run), t.risks|skipped.Risks, cmp.Or(t.why, skipped.Why)
	case errors.As(err, &skipped):
		t.skipped++
	default:
		t.failed++
		if t.first == nil {
			t.first = fmt.Errorf("%s: %w", run.ID, err)
		}
	}
}

func (t *runTally) text(done string) string {
	text := done + " " + show.Plural(t.done, "run") + "."
	if t.skipped > 0 {
		text += " " + show.Number(t.skipped) + " did not need it."
	}
	if t.notShown > 0 {
		text += " Left out " + show.Plural(t.notShown, "run") + " that the dialog had not counted."
	}
	if len(t.risky) > 0 {
		text += fmt.Sprintf(" Skipped %s with a risk, such as this: %s.", show.Plural(len(t.risky), "run"), t.why)
	}
	if t.failed > 0 {
		text += fmt.Sprintf(" %s gave an error, such as %s", show.Number(t.failed), explain.ErrorText(t.first))
	}
	return text
}

func (t *runTally) outcome(done string) (ui.Outcome, error) {
	if t.failed > 0 {
		return ui.Outcome{}, event.Errorf(event.CodeOf(t.first), "%s", t.text(done))
	}
	if len(t.risky) == 0 {
		return ui.Outcome{Text: t.text(done)}, nil
	}
	again := url.Values{"risks": {t.risks.String()}, "so-far": {t.text(done)}}
	for _, run := range t.risky[:min(len(t.risky), riskyRunsOffered)] {
		again.Add("run", fmt.Sprintf("%s/%d", run.ID, run.Number))
	}
	return ui.Outcome{Text: t.text(done), Next: ui.Ask("runs.retry", again)}, nil
}
