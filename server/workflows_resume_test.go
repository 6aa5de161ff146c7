package server

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

func TestNoCallResumesAnAtMostOnceStepUnasked(t *testing.T) {
	t.Parallel()
	s := start(t, single(t))
	c := clientOf(t, s)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	wire := workflows.NewStep("wire", func(ctx context.Context, _ any) (any, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	}, workflows.StepOptions{StartToClose: time.Millisecond, Retry: workflows.Retry{Attempts: 1, Exhausted: workflows.Pause}})
	runner := must[*workflows.Runner](t)(workflows.NewRunner(workflows.Config{Name: "w"}, workflows.Define("pay", 1, func(ctx workflows.Context, in any) (any, error) {
		return wire.Do(ctx, in)
	})))
	ended := make(chan error, 1)
	go func() { ended <- runner.Run(ctx, c) }()
	defer func() {
		cancel()
		<-ended
	}()
	run := client.RunID{ID: "p"}
	await(ctx, t, "the run starts", func() bool {
		_, _, err := c.StartRun(ctx, workflows.Start{ID: run.ID, Type: "pay"})
		return err == nil
	})
	await(ctx, t, "the step pauses the run", func() bool {
		r, err := c.Run(ctx, run, client.Linearizable)
		return err == nil && r.Paused
	})
	_, overHTTP := edriv1connect.NewWorkflowsClient(http.DefaultClient, s.URL()).Pause(ctx, connect.NewRequest(&edriv1.PauseRun{Id: run.ID}))
	for call, err := range map[string]error{"Pause": overHTTP, "ResumeRun": c.ResumeRun(ctx, run, ""), "RetryRun": c.RetryRun(ctx, run, "")} {
		if err == nil || !strings.Contains(err.Error(), "step wire runs at most once") {
			t.Errorf("%s: got %v, want a refusal", call, err)
		}
	}
	if err := c.ResumeRun(ctx, client.RunID{ID: "none"}, ""); event.CodeOf(err) != event.CodeNotFound {
		t.Errorf("resume a missing run: %v", err)
	}
	if err := c.RetryRunRepeating(ctx, run, []string{"wire"}, ""); err != nil {
		t.Error(err)
	}
}
