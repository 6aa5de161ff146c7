package recipes

import (
	"context"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// life is the name of a workflow. It has characters that the source of an event must escape.
const life = "life ü+1"

// lives is a worker and a client that take runs through each change of status.
type lives struct {
	*client.Client
	t      *testing.T
	r      *Recipe
	mended atomic.Bool // makes the failing steps succeed
	stop   func()
}

// connect returns a client of the recipe's node. The token may be empty.
func connect(t *testing.T, r *Recipe, token string) *client.Client {
	cfg := client.Config{Servers: []string{r.Node}, Defaults: "0.7"}
	if token != "" {
		cfg.Token = func(context.Context) (string, error) { return token, nil }
	}
	c, err := client.New(cfg)
	must(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

func newLives(t *testing.T, r *Recipe) *lives {
	c := connect(t, r, r.Run("echo $EDRI_TOKEN"))
	l := &lives{Client: c, t: t, r: r, stop: func() {}}
	t.Cleanup(func() { l.stop() })
	l.deploy("old")
	r.Await("the workflows are defined", func() bool {
		known, err := c.Definitions(t.Context())
		return err == nil && strings.Contains(fmt.Sprint(known), "brief")
	})
	return l
}

// deploy replaces the worker. The name is that of the step in the mode "deploy".
func (l *lives) deploy(name string) {
	l.stop()
	runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, l.flows(name)...)
	must(l.t, err)
	ctx, cancel := context.WithCancel(l.t.Context())
	var worker sync.WaitGroup
	worker.Go(func() {
		if err := runner.Run(ctx, l.Client); err != nil && ctx.Err() == nil {
			l.t.Error(err)
		}
	})
	l.stop = func() {
		cancel()
		worker.Wait()
	}
}

// flows returns workflows whose input says what a run does.
func (l *lives) flows(deployed string) []workflows.Defined {
	succeed := func(context.Context, string) (string, error) { return "paid", nil }
	fail := func(ctx context.Context, mode string) (string, error) {
		if l.mended.Load() {
			return succeed(ctx, mode)
		}
		return "", workflows.NewError("down", "the bank is down", []int{503})
	}
	twice := func(then workflows.Exhausted) workflows.StepOptions {
		return workflows.StepOptions{Retry: workflows.Retry{Attempts: 2, Initial: time.Millisecond, Exhausted: then}}
	}
	steps := map[string]workflows.Step[string, string]{
		"pay":    workflows.NewStep("pay", succeed),
		"deploy": workflows.NewStep(deployed, succeed),
		"fail":   workflows.NewStep("fail", fail, twice(workflows.Fail)),
		"pause":  workflows.NewStep("pause", fail, twice(workflows.Pause)),
	}
	code := func(ctx workflows.Context, mode string) (string, error) {
		child := func(mode string, o workflows.ChildOptions) *workflows.Child[string] {
			return workflows.StartChildNamed[string](ctx, life, mode, o)
		}
		switch mode {
		case "pay", "fail", "pause":
			return steps[mode].Do(ctx, mode)
		case "decline":
			return "", workflows.NewError("declined", "", nil)
		case "fallback":
			_, _ = child("fail", workflows.ChildOptions{ID: "first choice"}).Get(ctx)
			return "second choice", nil
		case "deploy":
			_, _ = steps[mode].Do(ctx, mode)
		case "owe":
			workflows.Compensate(ctx, func(workflows.Context) error { return nil })
			_, _ = steps["pay"].Do(ctx, mode)
		case "parent":
			child("wait", workflows.ChildOptions{ID: "stopped child", OnClose: workflows.CloseTerminate})
			child("wait", workflows.ChildOptions{ID: "canceled child", OnClose: workflows.CloseCancel})
		}
		next, err := workflows.Signals[string](ctx, "go").Receive(ctx)
		if next != "" {
			return "", workflows.ContinueAsNew(next)
		}
		return "done", err
	}
	return []workflows.Defined{
		workflows.Define(life, 1, code, workflows.Options{ExpectedErrors: []string{"declined"}}),
		workflows.Define("queued", 1, code, workflows.Options{Queue: workflows.NewQueue("one", workflows.Limits{AtOnce: 1})}),
		workflows.Define("brief", 1, code, workflows.Options{RetentionAge: time.Second}),
	}
}

// start starts a run in a mode. The optional argument has further options.
func (l *lives) start(id, mode string, with ...workflows.Start) {
	l.t.Helper()
	s := append(with, workflows.Start{})[0]
	s.ID, s.Input = id, []byte(strconv.Quote(mode))
	if s.Type == "" {
		s.Type = life
	}
	_, _, err := l.StartRun(l.t.Context(), s)
	must(l.t, err)
}

// signal completes a waiting run, or makes it continue as new in a mode.
func (l *lives) signal(id, mode string) {
	l.t.Helper()
	must(l.t, l.SignalRun(l.t.Context(), client.RunID{ID: id}, workflows.Signal{Name: "go", Input: []byte(strconv.Quote(mode))}))
}

// runs lists the runs with an id, or all runs, the oldest first.
func (l *lives) runs(id string) (list []client.Run) {
	l.t.Helper()
	for run, err := range l.ListRuns(l.t.Context(), "", client.ListOptions{OldestFirst: true}) {
		must(l.t, err)
		if id == "" || run.ID == id {
			list = append(list, run)
		}
	}
	return list
}

func statusOf(run client.Run) string {
	if run.Paused {
		return "paused"
	}
	return string(run.Status)
}

// are waits until the runs with an id have these statuses.
func (l *lives) are(id, want string) {
	l.t.Helper()
	l.r.Await(fmt.Sprintf("the runs %q are %q", id, want), func() bool {
		var got []string
		for _, run := range l.runs(id) {
			got = append(got, statusOf(run))
		}
		return strings.Join(got, " ") == want
	})
}

// hasPaid waits until a run has recorded the result of a step.
func (l *lives) hasPaid(id string) {
	l.t.Helper()
	for _, err := range l.Tail(l.t.Context(), client.Query{Stream: "run/" + id, Type: workflows.HistoryPrefix + workflows.KindStepCompleted, From: 1}) {
		must(l.t, err)
		break
	}
}

// handled waits until a subscription exists, and has handled all events.
func (l *lives) handled(subscription string) {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.t.Context(), patience)
	defer cancel()
	l.r.Await("the subscription exists", func() bool {
		h, err := l.WaitHandled(ctx, subscription, 0)
		if event.CodeOf(err) == event.CodeNotFound {
			return false
		}
		must(l.t, err)
		equal(l.t, "dead letters", len(h.Dead), 0)
		return true
	})
}
