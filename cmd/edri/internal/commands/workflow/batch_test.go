package workflow

import (
	"context"
	"slices"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/servertest"
	"github.com/edri-io/edri/workflows"
)

// After an interruption it is known of which runs nothing was done.
func TestBatchTellsWhatWasNotTried(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	url := servertest.Node(t, nil)
	c, err := client.New(client.Config{Servers: []string{url}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	if err := c.Define(t.Context(), workflows.Definition{Name: "fulfil", Version: 1}); err != nil {
		t.Fatal(err)
	}
	for _, id := range []string{"a", "b", "c"} {
		if _, _, err := c.StartRun(t.Context(), workflows.Start{ID: id, Type: "fulfil"}); err != nil {
			t.Fatal(err)
		}
	}
	ctx, interrupt := context.WithCancelCause(t.Context())
	var got []string
	pages := batch(ctx, c, batchFlags{filter: `type = "fulfil"`, concurrency: 1},
		func(_ context.Context, _ *client.Client, run client.RunID) (string, error) {
			if run.ID == "c" { // the last started comes first
				return "is done", nil
			}
			interrupt(app.ErrInterrupted)
			return "", context.Canceled
		})
	for page := range pages {
		for _, r := range page.results {
			got = append(got, r.ID+" "+r.Done+r.Error)
		}
	}
	want := []string{"c is done", "b context canceled", "a nothing was done: interrupted"}
	if !slices.Equal(got, want) {
		t.Errorf("it tells %q, want %q", got, want)
	}
}
