package client_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

// helloOf is a version of a workflow whose result names it.
func helloOf(version uint32, options ...workflows.Options) *workflows.Function[string, string] {
	return workflows.Define("hello", version, func(_ workflows.Context, name string) (string, error) {
		return fmt.Sprintf("hello %d, %s", version, name), nil
	}, options...)
}

// emptyNode has a node that knows no workflow.
func emptyNode(t *testing.T) (context.Context, *client.Client) {
	t.Helper()
	c, err := client.New(client.Config{Servers: []string{node(t)}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	return ctx, c
}

// works has a worker until the test ends.
func works(t *testing.T, c *client.Client, flows ...workflows.Defined) {
	t.Helper()
	r, err := workflows.NewRunner(workflows.Config{}, flows...)
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context()))
	ended := make(chan error, 1)
	go func() { ended <- r.Run(ctx, c) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}

// Several programs start runs at once, and their worker comes later.
func TestTypedStartsWaitForTheFirstWorker(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := emptyNode(t)
	if _, _, err := c.StartRun(ctx, workflows.Start{Type: "hello"}); event.CodeOf(err) != event.CodeNotFound {
		t.Errorf("a start by name says %v", err)
	}
	hello := helloOf(1)
	var callers sync.WaitGroup
	for i := range 8 {
		callers.Go(func() {
			run, err := hello.Start(ctx, c, fmt.Sprint(i))
			if err != nil {
				t.Error(err)
				return
			}
			if got, err := run.Result(ctx); got != fmt.Sprint("hello 1, ", i) || err != nil {
				t.Errorf("%d: %q, %v", i, got, err)
			}
		})
	}
	until(t, ctx, func() bool {
		list, err := c.WorkflowVersions(ctx, "hello")
		return err == nil && len(list) == 1 && list[0].Versions[0].Waiting == 8
	})
	works(t, c, hello)
	callers.Wait()
}

func TestATypedStartWhoseDefinitionTheClusterRefuses(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := emptyNode(t)
	many := map[string]workflows.AttributeType{}
	for i := range 21 {
		many[fmt.Sprint("a", i)] = workflows.TypeString
	}
	_, err := helloOf(1, workflows.Options{Attributes: many}).Start(ctx, c, "all")
	if event.CodeOf(err) != event.CodeTooLarge || !strings.Contains(err.Error(), "define workflow hello") {
		t.Errorf("got %v", err)
	}
	if list, err := c.Definitions(ctx); len(list) != 0 || err != nil {
		t.Errorf("definitions %v, %v", list, err)
	}
}

// A program with a newer version starts the first run. Workers have the earlier one: they get the
// run, and soon all that start.
func TestANewerCallerDoesNotMoveRunsToCodeWithoutWorkers(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := emptyNode(t)
	first, err := helloOf(2).Start(ctx, c, "first")
	if err != nil {
		t.Fatal(err)
	}
	works(t, c, helloOf(1))
	began := time.Now()
	if got, err := first.Result(ctx); got != "hello 1, first" || err != nil {
		t.Errorf("first run: %q, %v", got, err)
	}
	if took := time.Since(began); took > 20*time.Second {
		t.Errorf("it waited for %v", took)
	}
	next, err := helloOf(3).Start(ctx, c, "next")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := next.Result(ctx); got != "hello 1, next" || err != nil {
		t.Errorf("next run: %q, %v", got, err)
	}
	if list, err := c.Definitions(ctx); err != nil || len(list) != 1 || list[0].Version != 2 {
		t.Errorf("definitions %+v, %v", list, err)
	}
}

func TestTypedCallsToANode(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	approve := workflows.NewSignal[bool]("approve")
	item := workflows.NewQuery[struct{}, string]("item")
	change := workflows.NewUpdate[string, string]("change")
	order := workflows.Define("order", 1, func(ctx workflows.Context, lamp string) (string, error) {
		item.Handle(ctx, func(struct{}) (string, error) { return lamp, nil })
		change.Handle(ctx, func(_ workflows.Context, to string) (before string, err error) {
			before, lamp = lamp, to
			return before, nil
		}, nil)
		approved, err := approve.Receive(ctx)
		if err == nil && !approved {
			err = workflows.NewError("refused", "nobody wants it", lamp)
		}
		return lamp, err
	})
	ctx, c := emptyNode(t)
	works(t, c, order)
	once := workflows.StartOptions{ID: "o", Reuse: workflows.ReuseNever}
	run, err := order.Start(ctx, c, "lamp", once)
	if err != nil {
		t.Fatal(err)
	}
	if before, err := change.Send(ctx, c, run.ID(), "shade"); before != "lamp" || err != nil {
		t.Errorf("update: %q, %v", before, err)
	}
	if got, err := item.Send(ctx, c, run.ID(), struct{}{}); got != "shade" || err != nil {
		t.Errorf("query: %q, %v", got, err)
	}
	if err := approve.Send(ctx, c, run.ID(), false); err != nil {
		t.Fatal(err)
	}
	for _, r := range []workflows.RunOf[string]{run, order.Attach(c, "o")} {
		_, err = r.Result(ctx)
		if e := (*workflows.Error)(nil); !errors.As(err, &e) || e.Type != "refused" || string(e.Details) != `"shade"` {
			t.Errorf("result: %v", err)
		}
	}
	if _, err := order.Start(ctx, c, "lamp", once); event.CodeOf(err) != event.CodeExists {
		t.Errorf("the repetition says %v", err)
	}
	if err := c.DeleteRun(ctx, run.RunID()); err != nil {
		t.Error(err)
	}
	if _, err := run.Result(ctx); event.CodeOf(err) != event.CodeNotFound {
		t.Errorf("result of a run that is forgotten: %v", err)
	}
}

// Calls to a run that has no worker tell which run they waited for.
func TestTypedCallsThatNoWorkerAnswers(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := emptyNode(t)
	run, err := helloOf(1).Start(ctx, c, "all", workflows.StartOptions{ID: "h"})
	if err != nil {
		t.Fatal(err)
	}
	for code, call := range map[event.Code]func(context.Context) error{
		event.CodeDeadlineExceeded: func(ctx context.Context) error { _, err := run.Result(ctx); return err },
		event.CodeOutcomeUnknown: func(ctx context.Context) error {
			_, err := workflows.NewUpdate[int, int]("add").Send(ctx, c, "h", 1)
			return err
		},
	} {
		short, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
		err := call(short)
		cancel()
		if event.CodeOf(err) != code || !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "run h") {
			t.Errorf("got %v, want %s of run h", err, code)
		}
	}
}
