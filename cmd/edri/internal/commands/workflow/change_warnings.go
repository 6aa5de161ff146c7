package workflow

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
)

// unreadSignalWarnings counts the signals that a failed run has neither read nor passed to another run.
func unreadSignalWarnings(ctx context.Context, c *client.Client, r client.Run) []string {
	if r.Status != workflows.Failed || r.Next != 0 {
		return nil
	}
	var unread uint64
	for e, err := range c.History(ctx, r.ID, r.History) {
		if err != nil {
			return nil // The change has succeeded, and the user may have no permission to read the history.
		}
		var record struct {
			Kind string          `json:"kind"`
			Data run.SignalCount `json:"data"`
		}
		if e.Type != workflows.HistoryPrefix+workflows.KindUnhandled || json.Unmarshal(e.Data, &record) != nil {
			continue
		}
		switch record.Kind {
		case workflows.KindSignal:
			unread++
		case run.UnhandledUnread:
			unread += uint64(record.Data.Count)
		case run.UnhandledPassed:
			unread -= min(unread, uint64(record.Data.Count))
		}
	}
	if unread == 0 {
		return nil
	}
	count := plural.Count(unread, "unread signal", "unread signals")
	return []string{fmt.Sprintf("run %s has left %s; its history is in the stream %s", r.ID, count, workflows.HistoryStream(r.ID))}
}

// deletionWarnings names the unread signals of a deleted run, and the earlier run to which its id now refers.
func deletionWarnings(ctx context.Context, c *client.Client, deleted client.Run) []string {
	warnings := unreadSignalWarnings(ctx, c, deleted)
	left, err := c.Run(ctx, client.RunID{ID: deleted.ID}, client.Linearizable)
	if err != nil || left.Number > deleted.Number {
		return warnings
	}
	return append(warnings, fmt.Sprintf("the id now refers to the earlier run %s/%d (%s); to delete all runs with this id, use --filter 'id = %q'",
		left.ID, left.Number, left.Status, left.ID))
}
