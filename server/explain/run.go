package explain

import (
	"context"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

// RunState is the status of a run, or "paused" or "queued" in place of "running".
func RunState(r client.Run) string {
	if r.Paused {
		return "paused"
	}
	if r.Queued {
		return "queued"
	}
	return string(r.Status)
}

// LacksWorker reports whether a run waits for a worker that nobody has started.
func LacksWorker(r client.Run) bool {
	return r.Status == workflows.Running && !r.Paused && r.Workers != nil && *r.Workers == 0
}

// ServedVersion returns the version of a workflow that has workers: that of new runs, else the
// newest; 0: no version has any.
func ServedVersion(list []client.WorkflowVersions) uint32 {
	var served uint32
	for _, w := range list {
		for _, v := range w.Versions {
			if v.Workers > 0 && (v.Version == w.NewRuns || served == 0) {
				served = v.Version
			}
		}
	}
	return served
}

// WaitsForInput reports whether a run is at rest until someone sends it something: that its code
// waits for a signal is no record, but all else that would wake it is open.
func WaitsForInput(r client.Run) bool {
	if r.Status != workflows.Running || r.Paused || r.Busy || r.Unread > 0 || slices.ContainsFunc(r.Permits, func(p workflows.Permit) bool { return !p.Held }) {
		return false
	}
	return !slices.ContainsFunc(r.Open, func(o client.OpenItem) bool { return o.Kind != "timeout" })
}

// ErrorDetails are the details that the code added to an error, on one line. It leaves out those
// of a timeout, which repeat its message, and those of a panic, which are a stack.
func ErrorDetails(e *workflows.Error) string {
	if len(e.Details) == 0 || e.Type == workflows.ErrorTimeout || IsPanic(e) {
		return ""
	}
	return Preview(e.Details)
}

// Wait is something that a run waits for.
type Wait struct {
	Kind string
	Seq  uint64
	What string
	Due  time.Time // zero: there is no time
}

// Waits returns what a run waits for: its open items, then its signals.
func (t *Timeline) Waits(r client.Run) []Wait {
	var waits []Wait
	for _, o := range r.Open {
		w := Wait{o.Kind, o.Seq, o.What, o.Due}
		if i, ok := t.bySeq[o.Seq]; ok && o.Seq != 0 {
			w.What = t.Items[i].wanted(o.What)
		}
		waits = append(waits, w)
	}
	for _, p := range r.Permits {
		if !p.Held {
			waits = append(waits, Wait{Kind: "permit", Seq: p.Seq, What: Permit(p)})
		}
	}
	for _, name := range r.Signals {
		waits = append(waits, Wait{Kind: "signal", What: name})
	}
	return waits
}

// ReadTimeline reads the history of a run.
func ReadTimeline(ctx context.Context, c *client.Client, r client.Run) (*Timeline, error) {
	t := NewTimeline(r, time.Now())
	for e, err := range c.History(ctx, r.ID, r.History) {
		if err != nil {
			return nil, err
		}
		t.Add(&e)
	}
	t.markUnread(r.UnreadSignals)
	return t, nil
}
