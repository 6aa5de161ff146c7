package client_test

import (
	"slices"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// Nothing is left of a run that is forgotten once retention has ended its events.
func TestRetentionEndsStreamsOfRunsAltogether(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := emptyNode(t)
	run, err := helloOf(1).Start(ctx, c, "all", workflows.StartOptions{ID: "h"})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.TerminateRun(ctx, run.RunID(), "enough"); err != nil {
		t.Fatal(err)
	}
	if err := c.DeleteRun(ctx, run.RunID()); err != nil {
		t.Fatal(err)
	}
	one := uint64(1)
	if _, err := c.SetRetention(ctx, client.RetentionChange{Events: &one}); err != nil {
		t.Fatal(err)
	}
	// Retention keeps the last event, whosever it is.
	if _, err := c.Append(ctx, "order/1", event.ExpectAny, event.Event{ID: "1", Source: "/s", Type: "t"}); err != nil {
		t.Fatal(err)
	}
	eventually(t, "only order/1 is left", func() bool {
		var names []string
		for s, err := range c.Streams(ctx, "") {
			if err != nil {
				t.Fatal(err)
			}
			names = append(names, s.Name)
		}
		return slices.Equal(names, []string{"order/1"})
	})
}
