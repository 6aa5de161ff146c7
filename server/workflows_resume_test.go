package server

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/workflows"
)

func TestNoCallResumesAnAtMostOnceStepUnasked(t *testing.T) {
	t.Parallel()
	s := startWith(t, single(t), Options{})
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
	isPaused := func() bool {
		r, err := c.Run(ctx, run, client.Linearizable)
		return err == nil && r.Paused
	}
	await(ctx, t, "the step pauses the run", isPaused)
	pause := connect.NewClient[edriv1.PauseRun, edriv1.RunChanged](http.DefaultClient, s.URL()+rpcnames.WorkflowsPauseProcedure)
	_, overHTTP := pause.CallUnary(ctx, connect.NewRequest(&edriv1.PauseRun{Id: run.ID}))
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

	// A commit passes the same gate.
	commits := connect.NewClient[edriv1.Commit, edriv1.CommitResult](http.DefaultClient, s.URL()+rpcnames.EventsCommitProcedure)
	for _, op := range []string{`"pauseRun":{"id":"p"}`, `"retryRun":{"id":"p"}`, `"resetRun":{"id":"p","revision":1,"dropSignals":true}`} {
		await(ctx, t, "the step pauses the run again", isPaused)
		var commit edriv1.Commit
		if err := protojson.Unmarshal([]byte(`{"ops":[{`+op+`}]}`), &commit); err != nil {
			t.Fatal(err)
		}
		_, err := commits.CallUnary(ctx, connect.NewRequest(&commit))
		if err == nil || !strings.Contains(err.Error(), "at most once") && !strings.Contains(err.Error(), "Workflows.Reset") {
			t.Errorf("%s: got %v, want a refusal", op, err)
		}
	}
}
