package client_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

var badErrors = map[string]error{
	"nil pointer":          (*fs.PathError)(nil),
	"wrapped nil pointer":  fmt.Errorf("open: %w", (*fs.PathError)(nil)),
	"nil Error":            (*workflows.Error)(nil),
	"details without JSON": &workflows.Error{Type: "http", Details: []byte("<html>")},
	"no UTF-8":             &workflows.Error{Type: "\xff", Message: "\xff", Details: []byte("\"\xff\"")},
}

var badValues = map[string]any{"NaN": math.NaN(), "channel": make(chan int), "raw text": json.RawMessage("<html>"), "raw bytes": json.RawMessage("\"\xff\"")}

// The sound run's step runs at most once, so it would not survive the end of the worker's stream.
func TestABadValueOfOneGoRunLeavesTheOthersAlone(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	release := make(chan struct{})
	bad := func(name string) (any, error) { return badValues[name], badErrors[name] }
	step := workflows.NewStep("step", func(ctx context.Context, name string) (any, error) {
		if name == "sound" {
			select {
			case <-release:
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}
		return bad(name)
	}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})
	ctx, c := workerOf(t, workflows.Define("w", 1, func(ctx workflows.Context, _ struct{}) (any, error) {
		workflows.HandleQuery(ctx, "bad", bad)
		place, name, _ := strings.Cut(workflows.Info(ctx).ID, "/")
		if place == "step" {
			return step.Do(ctx, name)
		}
		return bad(name)
	}))
	start := func(id string) client.RunID {
		run, _, err := c.StartRun(ctx, workflows.Start{ID: id, Type: "w"})
		if err != nil {
			t.Fatal(err)
		}
		return run
	}
	sound := start("step/sound")
	try := func(name string) {
		for _, run := range []client.RunID{start("step/" + name), start("code/" + name)} {
			until(t, ctx, func() bool {
				r, err := c.Run(ctx, run, client.Linearizable)
				return err == nil && (r.Paused || r.Status == workflows.Failed)
			})
		}
		_, err := c.QueryRun(ctx, sound, "bad", fmt.Appendf(nil, "%q", name))
		if _, answered := errors.AsType[*workflows.Error](err); !answered && name != "nil Error" {
			t.Errorf("a query with %s: got %v, want the worker's error", name, err)
		}
	}
	for name := range badErrors {
		try(name)
	}
	for name := range badValues {
		try(name)
	}
	close(release)
	if got, err := c.WaitRun(ctx, sound); err != nil || got.Status != workflows.Completed {
		t.Errorf("the sound run: %+v, %v", got, err)
	}
}

func TestANilPointerAsAHandlersErrorFailsOnlyItsDelivery(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := workflowClient(t)
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	m, err := managers.New("m", managers.Config{Start: managers.Start{First: true}, Subscription: event.Subscription{Backoff: []time.Duration{time.Millisecond}}})
	if err != nil {
		t.Fatal(err)
	}
	managers.Handle(m, "t", func(_ context.Context, d managers.Delivery) (managers.Effects, error) {
		if d.Attempt == 1 {
			return managers.Effects{}, badErrors["nil pointer"]
		}
		stop()
		return managers.Effects{}, nil
	})
	if _, err := c.Append(ctx, "s", event.ExpectAny, event.Event{Type: "t", Source: "/test"}); err != nil {
		t.Fatal(err)
	}
	if err := m.Run(ctx, c); err != nil || !errors.Is(ctx.Err(), context.Canceled) {
		t.Errorf("got %v and %v, want a second attempt", err, ctx.Err())
	}
}
