package workflow

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strconv"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// maxExamined limits how many open runs of a version the command looks at. It takes the latest, among which the runs
// that loop keep appearing.
const maxExamined = 1000

// staying counts the runs that will not leave a version by themselves.
type staying struct {
	Looping uint64 `json:"looping,omitempty,string"` // runs that have continued as new
	Paused  uint64 `json:"paused,omitempty,string"`
}

// stayingRuns examines the open runs of a version, unless new runs begin with that version.
func stayingRuns(ctx context.Context, c *client.Client, w *client.WorkflowVersions, v client.VersionUse) (s staying, _ error) {
	if v.Version == w.NewRuns || v.Running == 0 {
		return s, nil
	}
	filter := fmt.Sprintf(`type = %s and version = %d and status = "running"`, strconv.Quote(w.Workflow), v.Version)
	left := min(v.Running, maxExamined)
	for r, err := range c.ListRuns(ctx, filter, client.ListOptions{Page: maxExamined, Consistency: client.Linearizable}) {
		if err != nil {
			return s, err
		}
		continued, err := hasContinued(ctx, c, &r)
		if err != nil {
			return s, err
		}
		if continued {
			s.Looping++
		}
		if r.Paused {
			s.Paused++
		}
		left--
		if left == 0 {
			break
		}
	}
	return s, nil
}

// hasContinued reports whether a run began when another run continued as new.
func hasContinued(ctx context.Context, c *client.Client, r *client.Run) (bool, error) {
	if r.Original == 0 || len(r.History) == 0 {
		return r.First != 0 && r.First != r.Number, nil
	}
	// A reset or retry also gives a run a new number, so only the history can tell.
	first := r.History[0]
	first.To = first.From
	var began run.Started
	for e, err := range c.History(ctx, r.ID, []workflows.Range{first}) {
		if err == nil {
			err = json.Unmarshal(e.Data, &began)
		}
		if err != nil {
			return false, err
		}
	}
	return began.Continues != "", nil
}

// explain says why a version cannot go yet, and what to do. It writes nothing if the runs can end by themselves.
func (s staying) explain(to io.Writer, w *client.WorkflowVersions, v client.VersionUse) {
	say := func(runs uint64, why string) {
		if runs == 0 {
			return
		}
		count := plural.Count(runs, "run")
		if v.Running > maxExamined {
			count = "at least " + count
		}
		fmt.Fprintf(to, "%s of %s will not leave version %d %s\n", count, explain.Printable(w.Workflow), v.Version, why)
	}
	say(s.Looping, fmt.Sprintf("by continue-as-new, unless the code names version %d there: see docs/recipes/subscription.md", w.NewRuns))
	say(s.Paused, "while paused")
	if v.Version != w.NewRuns && v.Workers == 0 {
		say(v.Running-min(v.Unbegun, v.Running), "without a worker of that version")
	}
}
