package workflow

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// batchCutoff leaves out the runs that have come to match a filter since a person looked.
type batchCutoff struct {
	limit workflows.BulkCutoff
	// finds is true in a dry run, which prints the cut-off that selects its runs.
	finds bool

	mu     sync.Mutex
	latest workflows.BulkCutoff
}

// check returns a SkippedError if a run has come into its state after the cut-off.
func (b *batchCutoff) check(ctx context.Context, c *client.Client, run client.RunID) error {
	if b.limit.Stamp == 0 && !b.finds {
		return nil
	}
	since, err := stateSince(ctx, c, run)
	if err != nil {
		return err
	}
	if b.limit.Stamp != 0 && since.UnixNano() > b.limit.Stamp {
		return &explain.SkippedError{Why: "it has changed after the cut-off"}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.latest.Stamp = max(b.latest.Stamp, since.UnixNano())
	return nil
}

// stateSince returns when a run has started, ended, been paused, or begun to fail, whichever is last.
func stateSince(ctx context.Context, c *client.Client, run client.RunID) (time.Time, error) {
	r, err := c.Run(ctx, run, client.Linearizable)
	switch {
	case err != nil || !r.Ended.IsZero():
		return r.Ended, err
	case !r.Paused && r.Failing == nil:
		return r.Started, nil
	}
	since, hasFailed := r.Started, false
	for e, err := range c.History(ctx, r.ID, r.History) {
		if err != nil {
			return since, err
		}
		counts := r.Paused && e.Type == workflows.HistoryPrefix+workflows.KindPaused
		if r.Failing != nil && !hasFailed && e.Type == workflows.HistoryPrefix+workflows.KindStepFailed {
			var step struct{ Seq uint64 }
			hasFailed = json.Unmarshal(e.Data, &step) == nil && step.Seq == r.Failing.Seq
			counts = hasFailed
		}
		if counts && e.Stamp.After(since) {
			since = e.Stamp
		}
	}
	return since, nil
}
