package sdk_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// startTestServer runs `edri workflow test-server`, and returns its URL. When the test ends, the
// server must end with its input, and leave no files.
func startTestServer(t *testing.T, env ...string) string {
	t.Helper()
	dir := t.TempDir()
	ctx, cancel := context.WithCancel(context.Background())
	cmd := exec.CommandContext(ctx, filepath.Join(harness.Binaries, "edri"), "workflow", "test-server")
	cmd.Env, cmd.Stderr = slices.Concat(os.Environ(), env, []string{"TMPDIR=" + dir}), t.Output()
	stdin, err := cmd.StdinPipe()
	harness.Must(t, err)
	stdout, err := cmd.StdoutPipe()
	harness.Must(t, err)
	harness.Must(t, cmd.Start())
	t.Cleanup(func() {
		defer cancel()
		defer time.AfterFunc(time.Minute, cancel).Stop()
		err := errors.Join(stdin.Close(), cmd.Wait())
		if left, _ := os.ReadDir(dir); err != nil || len(left) > 0 {
			t.Errorf("the test server ended with %v, and left %v", err, left)
		}
	})
	var ready struct{ URL string }
	harness.Must(t, json.NewDecoder(stdout).Decode(&ready))
	return ready.URL
}

// virtualNode is a test server with a client.
type virtualNode struct {
	*client.Client
	t   *testing.T
	ctx context.Context
	url string
}

// newVirtualNode starts a test server, and a worker if there are workflows.
func newVirtualNode(t *testing.T, flows ...workflows.Defined) *virtualNode {
	t.Helper()
	return connectVirtualNode(t, startTestServer(t), flows...)
}

// connectVirtualNode is newVirtualNode for a test server that runs.
func connectVirtualNode(t *testing.T, url string, flows ...workflows.Defined) *virtualNode {
	t.Helper()
	n := &virtualNode{t: t, url: url, ctx: harness.Within(t, 2*time.Minute)}
	var err error
	n.Client, err = client.New(client.Config{Servers: []string{n.url}})
	harness.Must(t, err)
	t.Cleanup(func() { _ = n.Close() })
	if len(flows) > 0 {
		runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler), Grace: time.Millisecond}, flows...)
		harness.Must(t, err)
		n.beside(func(ctx context.Context) error { return runner.Run(ctx, n.Client) })
	}
	return n
}

// beside runs f until the test ends.
func (n *virtualNode) beside(f func(context.Context) error) {
	var running sync.WaitGroup
	running.Go(func() {
		if err := f(n.ctx); err != nil && n.ctx.Err() == nil {
			n.t.Error(err)
		}
	})
	n.t.Cleanup(running.Wait)
}

// ask calls the route of the clock. The answer is the time, or "CODE: MESSAGE".
func (n *virtualNode) ask(body string) (now time.Time, failure string) {
	n.t.Helper()
	response, err := http.Post(n.url+"/v1/test/time", "application/json", strings.NewReader(body))
	harness.Must(n.t, err)
	defer response.Body.Close()
	var answer struct {
		Now           int64
		Code, Message string
	}
	harness.Must(n.t, json.NewDecoder(response.Body).Decode(&answer))
	if response.StatusCode != http.StatusOK {
		return now, answer.Code + ": " + answer.Message
	}
	return time.UnixMilli(answer.Now), ""
}

func (n *virtualNode) pass(d time.Duration) time.Time {
	n.t.Helper()
	now, failure := n.ask(fmt.Sprintf(`{"ms":%d}`, d.Milliseconds()))
	if failure != "" {
		n.t.Fatal(failure)
	}
	return now
}

func (n *virtualNode) count(stream string) (count int) {
	n.t.Helper()
	for _, err := range n.Read(n.ctx, client.Query{Stream: stream}) {
		harness.Must(n.t, err)
		count++
	}
	return count
}

const virtualDay = 24 * time.Hour

func TestAMonthPassesOnVirtualTime(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	bill := workflows.NewStep("bill", func(ctx context.Context, _ int) (any, error) {
		workflows.Effects(ctx).Emit("bills", "billed", nil)
		return nil, nil
	})
	daily := workflows.Define("daily", 1, func(ctx workflows.Context, days int) (time.Duration, error) {
		began := workflows.Now(ctx)
		for day := range days {
			if err := workflows.Sleep(ctx, virtualDay); err != nil {
				return 0, err
			}
			if _, err := bill.Do(ctx, day); err != nil {
				return 0, err
			}
		}
		return workflows.Now(ctx).Sub(began), nil
	})
	n := newVirtualNode(t, daily)
	run, err := daily.Start(n.ctx, n.Client, 30, workflows.StartOptions{ID: "d"})
	harness.Must(t, err)
	if now := n.pass(10*virtualDay + time.Hour); n.count("bills") != 10 || time.Until(now).Round(time.Hour) != 241*time.Hour {
		t.Errorf("%d bills at %v, want 10 after ten days and an hour", n.count("bills"), now)
	}
	now, failure := n.ask(`{"run":"d"}`)
	took, err := run.Result(n.ctx)
	if failure != "" || err != nil || took.Round(time.Hour) != 30*virtualDay || time.Until(now).Round(time.Hour) != 30*virtualDay || n.count("bills") != 30 {
		t.Errorf("the run took %v until %v, with %d bills: %s %v", took, now, n.count("bills"), failure, err)
	}
	if r, err := n.Run(n.ctx, client.RunID{ID: "d"}, client.Linearizable); err != nil || r.Events > 1+30*4+2 {
		t.Errorf("the history has %d events, so the jumps cost attempts: %v", r.Events, err)
	}
}

func TestVirtualTimeSkipsNoScheduleAndNoRedelivery(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	n := newVirtualNode(t)
	s := event.Subscription{Name: "ticks", Stream: "ticks", Backoff: []time.Duration{time.Hour}}
	harness.Must(t, n.Subscribe(n.ctx, s, managers.Start{First: true}))
	var attempts atomic.Int32
	n.beside(func(ctx context.Context) error {
		return n.Consume(ctx, s.Name, managers.Consumer{Handle: func(context.Context, managers.Delivery) managers.Settlement {
			if attempts.Add(1)%2 == 1 {
				return managers.Settlement{Verb: managers.Nak}
			}
			return managers.Settlement{}
		}})
	})
	harness.Edri(t, n.url, nil, "schedule", "create", "tick", "--every", "24h", "--type", "tick", "--stream", "ticks")
	n.pass(5 * virtualDay)
	harness.Edri(t, n.url, nil, "schedule", "pause", "tick")
	n.pass(2 * time.Hour)
	if ticks := n.count("ticks"); ticks < 5 || ticks > 6 || int(attempts.Load()) != 2*ticks {
		t.Errorf("%d ticks in %d attempts; want one a day, each in two attempts", ticks, attempts.Load())
	}
}

func TestVirtualTimeSaysWhyARunCannotEnd(t *testing.T) {
	t.Parallel()
	began := make(chan struct{})
	hang := workflows.NewStep("hang", func(ctx context.Context, _ any) (any, error) {
		close(began)
		<-ctx.Done()
		return nil, ctx.Err()
	})
	flow := workflows.Define("flow", 1, func(ctx workflows.Context, how string) (any, error) {
		switch how {
		case "panics":
			panic("a bug")
		case "parent":
			return workflows.StartChildNamed[any](ctx, "flow", "panics", workflows.ChildOptions{ID: "child"}).Get(ctx)
		case "hangs":
			return hang.Do(ctx, nil)
		}
		return workflows.Signals[any](ctx, "go").Receive(ctx)
	})
	n := newVirtualNode(t, flow)
	for _, c := range []struct{ start, body, want string }{
		{"", `{"run":"nobody"}`, "not_found: "},
		{"", `{"ms":-1}`, "invalid_argument: "},
		{"", `{"seconds":1}`, "invalid_argument: "},
		{"", `{"ms":1,"run":"a"}`, "invalid_argument: "},
		{"waits", `{"run":"waits"}`, "failed_precondition: run waits waits for the signal go"},
		{"panics", `{"run":"panics"}`, "a bug"},
		{"parent", `{"run":"parent"}`, "failed_precondition: run child is paused: panic"},
	} {
		if c.start != "" {
			_, err := flow.Start(n.ctx, n.Client, c.start, workflows.StartOptions{ID: c.start})
			harness.Must(t, err)
		}
		if _, got := n.ask(c.body); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.body, got, c.want)
		}
	}
	_, err := flow.Start(n.ctx, n.Client, "hangs", workflows.StartOptions{ID: "hangs"})
	harness.Must(t, err)
	<-began
	for got := ""; !strings.Contains(got, "run hangs has a step"); { // a short timeout may end before the first look
		if _, got = n.ask(`{"ms":3600000,"timeoutMs":50}`); !strings.HasPrefix(got, "deadline_exceeded: ") || n.ctx.Err() != nil {
			t.Fatalf("time passed beside a step: %q", got)
		}
	}
}

func TestVirtualTimeNamesTheErrorOfAStepThatAlwaysFails(t *testing.T) {
	t.Parallel()
	pay := workflows.NewStep("pay", func(context.Context, any) (any, error) { return nil, errors.New("the bank is closed") })
	flow := workflows.Define("flow", 1, func(ctx workflows.Context, _ any) (any, error) { return pay.Do(ctx, nil) })
	n := newVirtualNode(t, flow)
	_, err := flow.Start(n.ctx, n.Client, nil, workflows.StartOptions{ID: "fails"})
	harness.Must(t, err)
	for got := ""; !strings.Contains(got, "the bank is closed"); {
		if _, got = n.ask(`{"run":"fails","timeoutMs":50}`); !strings.HasPrefix(got, "deadline_exceeded: ") || n.ctx.Err() != nil {
			t.Fatalf("got %q", got)
		}
	}
}

// Time passes for every run, whoever started it, and a step holds time up only while its run lives.
func TestVirtualTimePassesBesideAbandonedRunsAndSteps(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	began := make(chan struct{})
	hang := workflows.NewStep("hang", func(ctx context.Context, _ any) (any, error) {
		close(began)
		<-ctx.Done()
		return nil, ctx.Err()
	})
	flow := workflows.Define("flow", 1, func(ctx workflows.Context, how string) (string, error) {
		switch how {
		case "hangs":
			_, err := hang.Do(ctx, nil)
			return "", err
		case "abandons":
			workflows.StartChildNamed[any](ctx, "flow", "sleeps", workflows.ChildOptions{ID: "child", OnClose: workflows.CloseAbandon})
			return "", workflows.ContinueAsNew("sleeps")
		}
		return "awake", workflows.Sleep(ctx, 3*virtualDay)
	})
	n := newVirtualNode(t, flow)
	for _, how := range []string{"hangs", "abandons"} {
		_, err := flow.Start(n.ctx, n.Client, how, workflows.StartOptions{ID: how})
		harness.Must(t, err)
	}
	_, _, err := n.StartRun(n.ctx, workflows.Start{ID: "delayed", Type: "flow", Input: []byte(`"sleeps"`), Delay: virtualDay})
	harness.Must(t, err)
	<-began
	harness.Must(t, n.TerminateRun(n.ctx, client.RunID{ID: "hangs"}, "enough"))
	n.pass(5 * virtualDay)
	for _, id := range []string{"abandons", "child", "delayed"} {
		if r, err := n.Run(n.ctx, client.RunID{ID: id}, client.Linearizable); err != nil || string(r.Result) != `"awake"` {
			t.Errorf("run %s is %s with %s: %v", id, r.Status, r.Result, err)
		}
	}
}
