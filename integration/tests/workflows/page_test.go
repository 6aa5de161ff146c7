package workflows_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// The page's commands for retry and complete need a run in trouble, so each gets one here.
func TestCommandsThatRepairARunWork(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	chapters, err := guide.Read("../docs/operate/workflows/failures.md")
	harness.Must(t, err)
	var commands []string
	for _, chapter := range chapters {
		for _, b := range chapter.Blocks {
			if b.Language == "" && strings.HasPrefix(b.Lines[0], "edri ") {
				commands = append(commands, b.Lines...)
			}
		}
	}
	outcomes := []string{"paid", "paid", "paid", "wired", "receipt 4711", "receipt 4711", "the card was stolen"}
	if len(commands) != len(outcomes) {
		t.Fatalf("the page has the commands %q, want %d", commands, len(outcomes))
	}

	var bankIsDown atomic.Bool
	hanging := make(chan struct{}, len(commands))
	charge := workflows.NewStep("charge", func(ctx context.Context, hang bool) (string, error) {
		if hang {
			hanging <- struct{}{}
			<-ctx.Done()
			return "", ctx.Err()
		}
		if bankIsDown.Load() {
			return "", workflows.Final(errors.New("the bank is down"))
		}
		return "paid", nil
	})
	code := func(ctx workflows.Context, hang bool) (string, error) { return charge.Do(ctx, hang) }
	orders, imports := workflows.Define("fulfil", 1, code), workflows.Define("import", 1, code)
	wire := workflows.NewStep("wire", func(ctx context.Context, _ bool) (string, error) {
		if bankIsDown.Load() {
			<-ctx.Done() // so nobody knows its outcome
			return "", ctx.Err()
		}
		return "wired", nil
	}, workflows.StepOptions{StartToClose: time.Second, Retry: workflows.Retry{Attempts: 1}})
	transfers := workflows.Define("transfer", 1, wire.Do)
	runner, err := workflows.NewRunner(workflows.Config{}, orders, imports, transfers)
	harness.Must(t, err)
	s, url := harness.NewShell(t), harness.Start(t, 1).URLs()[0]
	s.Setenv("EDRI_URL", url)
	c := harness.Connect(t, url)
	ctx, stop := context.WithCancel(harness.Within(t, time.Minute))
	ended := make(chan error, 1)
	go func() { ended <- runner.Run(ctx, c) }()
	defer func() {
		stop()
		harness.Must(t, <-ended)
	}()

	for i, command := range commands {
		hang := strings.HasPrefix(command, "edri workflow complete ")
		flow, id := orders, "order-7"
		inBulk := strings.HasPrefix(command, "edri workflow retry-all fulfil ")
		if !inBulk && !strings.Contains(command, id) {
			flow, id = imports, "nightly"
		}
		if strings.Contains(command, "wire") {
			flow = transfers
		}
		bankIsDown.Store(true)
		run, err := flow.Start(ctx, c, hang, workflows.StartOptions{ID: id})
		harness.Must(t, err)
		if hang {
			select {
			case <-hanging:
			case <-ctx.Done():
				t.Fatal(context.Cause(ctx))
			}
		} else if _, err := run.Result(ctx); err == nil {
			t.Fatal("the run did not fail")
		}
		if inBulk {
			failures, err := c.Failures(ctx, "fulfil")
			if err != nil || len(failures.Groups) != 1 {
				t.Fatalf("got the failures %+v, %v, want one group", failures, err)
			}
			command = strings.Replace(command, "5e0c9a41d27b83f6", failures.Groups[0].ID, 1)
		}
		bankIsDown.Store(false)
		s.Run(t, []string{command})
		got, err := flow.Attach(c, id).Result(ctx)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, outcomes[i]) {
			t.Errorf("%s: the run ends with %q, want %q", command, got, outcomes[i])
		}
	}
}
