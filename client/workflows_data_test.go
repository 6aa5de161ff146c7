package client_test

import (
	"context"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

func countEvents(t *testing.T, ctx context.Context, c *client.Client, q client.Query) (n int) {
	t.Helper()
	for _, err := range c.Read(ctx, q) {
		if err != nil {
			t.Fatal(err)
		}
		n++
	}
	return n
}

func TestTheInputAndTheRequestOfARunGoAfterItsRetention(t *testing.T) {
	t.Parallel()
	welcome := workflows.Define("welcome", 1, func(ctx workflows.Context, email string) (string, error) {
		// Nobody answers.
		_, _ = workflows.NewRequest[string, string]("mail.send", workflows.RequestOptions{Timeout: time.Second, Retry: workflows.Retry{Attempts: 1}}).Do(ctx, email)
		return "sent", nil
	}, workflows.Options{RetentionAge: 2 * time.Second})
	ctx, c := workerOf(t, welcome)
	if _, _, err := c.StartRun(ctx, workflows.Start{Type: "welcome", ID: "w-1", Input: []byte(`"ann@example.com"`)}); err != nil {
		t.Fatal(err)
	}
	requests := client.Query{Stream: "/workflows/welcome"}
	until(t, ctx, func() bool { return countEvents(t, ctx, c, requests) > 0 })
	until(t, ctx, func() bool {
		return countEvents(t, ctx, c, requests)+countEvents(t, ctx, c, client.Query{Stream: "run/w-1"}) == 0
	})
	if _, err := c.PurgeStreams(ctx, "run/"); err != nil {
		t.Errorf("a purge of what is gone: %v", err)
	}
}

func TestARetentionRuleDoesNotWaitForAnUnrelatedRun(t *testing.T) {
	t.Parallel()
	approval := workflows.Define("approval", 1, func(ctx workflows.Context, _ int) (string, error) {
		return "", workflows.Sleep(ctx, time.Hour)
	})
	ctx, c := workerOf(t, approval)
	run, _, err := c.StartRun(ctx, workflows.Start{Type: "approval", ID: "a-1", Input: []byte("0")})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Append(ctx, "uploads/c-1", event.ExpectAny, event.Event{ID: "1", Source: "test", Type: "document.uploaded"}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.SetRetentionRule(ctx, client.RetentionRule{StreamPrefix: "uploads/", Age: time.Second}); err != nil {
		t.Fatal(err)
	}
	until(t, ctx, func() bool { return countEvents(t, ctx, c, client.Query{TypePrefix: "document."}) == 0 })
	if r, err := c.Run(ctx, run, client.Linearizable); err != nil || r.Status != workflows.Running {
		t.Errorf("the run is %v, %v", r.Status, err)
	}
}
