package explain

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/workflows"
)

// FollowBulk calls tell with the progress of a bulk repair, until the repair has ended or tell returns false.
// It returns the last progress.
func FollowBulk(ctx context.Context, c *client.Client, workflow string, number uint64, tell func(workflows.BulkProgress) bool) (p workflows.BulkProgress, _ error) {
	pauses := timing.Backoff{First: 20 * time.Millisecond, Max: 500 * time.Millisecond}
	for {
		if err := timing.Sleep(ctx, pauses.Next()); err != nil {
			return p, err
		}
		f, err := c.Failures(ctx, workflow)
		if err != nil {
			return p, err
		}
		i := slices.IndexFunc(f.Repairs, func(p workflows.BulkProgress) bool { return p.Number == number })
		if i < 0 {
			return p, event.Errorf(event.CodeNotFound, "bulk repair %d has begun, but its progress is not known: the cluster is paused, or you may not read workflow %s", number, workflow)
		}
		p = f.Repairs[i]
		if p.State != workflows.BulkRunning || !tell(p) {
			return p, nil
		}
	}
}

// BulkCommand returns the command that starts a bulk repair.
func BulkCommand(b workflows.BulkRepair, note string) string {
	name := "workflow retry-all"
	if b.Dismiss {
		name = "workflow dismiss-all"
	}
	return shell.Edri(name, b.Workflow).Flag("group", b.Group).Flag("cutoff", b.Cutoff.String()).Flag("accept", b.Accept.String()).Flag("note", note).String()
}

// BulkText says how far a bulk repair has come.
func BulkText(p workflows.BulkProgress) string {
	verb := "Retried"
	if p.Dismiss {
		verb = "Dismissed"
	}
	text := fmt.Sprintf("%s %d of %s", verb, p.Done(), plural.Count(p.Total, "run"))
	switch {
	case p.State == workflows.BulkRunning && p.Total == 0:
		return "The runs are being counted."
	case p.State == workflows.BulkRunning:
		text += " so far"
	case p.State == workflows.BulkStopped:
		text += ", until " + p.StoppedBy + " stopped it"
	case p.State == workflows.BulkDenied:
		return text + ". It has stopped, because " + p.StartedBy + " lacks a permission."
	case p.Refused == 0:
		text = verb + " " + plural.Count(p.Total, "run")
	}
	if p.Refused > 0 {
		text += ". " + plural.Count(p.Refused, "run needs", "runs need") + " your decision or a reset"
	}
	return text + "."
}
