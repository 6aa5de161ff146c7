package client_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/servertest"
	"github.com/edri-io/edri/workflows"
)

// warnings has a logger's text.
type warnings struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (w *warnings) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.text.Write(b)
}

func (w *warnings) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.text.String()
}

func (w *warnings) logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: slog.LevelWarn}))
}

// Many runs' advances together may exceed one message: they go in several, and no session
// breaks.
func TestManyLargeAdvancesAtOnce(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	echo := workflows.Define("echo", 1, func(ctx workflows.Context, _ struct{}) (string, error) {
		e, err := workflows.NextEvent(ctx, workflows.Match{Type: "order.paid"}).Get(ctx)
		if err != nil {
			return "", err
		}
		var s string
		err = json.Unmarshal(e.Data, &s)
		return s, err
	})
	var said warnings
	ctx, c := workerAt(t, node(t), workflows.Config{Name: "w", Logger: said.logger()}, echo)
	const runs = 60
	for i := range runs {
		if _, _, err := c.StartRun(ctx, workflows.Start{ID: fmt.Sprint("r-", i), Type: "echo"}); err != nil {
			t.Fatal(err)
		}
	}
	for i := range runs {
		until(t, ctx, func() bool {
			r, err := c.Run(ctx, client.RunID{ID: fmt.Sprint("r-", i)}, client.Linearizable)
			return err == nil && len(r.Open) > 0
		})
	}
	data := []byte(`"` + strings.Repeat("x", 950<<10) + `"`)
	if _, err := c.Append(ctx, "orders", event.ExpectAny, event.Event{ID: "1", Source: "/t", Type: "order.paid", DataContentType: "application/json", Data: data}); err != nil {
		t.Fatal(err)
	}
	for i := range runs {
		o, err := c.WaitRun(ctx, client.RunID{ID: fmt.Sprint("r-", i)})
		if err != nil || o.Status != workflows.Completed || len(o.Result) != len(data) {
			t.Fatalf("run %d: %v, %v, result of %d bytes; the worker warns: %s", i, o.Status, err, len(o.Result), said.String())
		}
	}
	if s := said.String(); s != "" {
		t.Errorf("the worker warns: %s", s)
	}
}

// Effects too large for any message are refused at once, as the cluster would: their run
// is paused, and the session goes on.
func TestAdvanceThatNoMessageHasRoomFor(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for name, settings := range map[string]map[string]string{
		"default": nil, "lower limits": {"max-commit-bytes": "1MiB", "max-event-bytes": "950KiB"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testTooLargeAdvance(t, settings)
		})
	}
}

func testTooLargeAdvance(t *testing.T, settings map[string]string) {
	emit := workflows.NewStep("emit", func(ctx context.Context, n int) (int, error) {
		for i := range n {
			workflows.Effects(ctx).Emit(fmt.Sprint("out-", i), "made", strings.Repeat("x", 900<<10))
		}
		return n, nil
	}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 2}})
	wide := workflows.Define("wide", 1, func(ctx workflows.Context, n int) (int, error) { return emit.Do(ctx, n) })
	var said warnings
	ctx, c := workerAt(t, servertest.Node(t, settings), workflows.Config{Name: "w", Logger: said.logger()}, wide)
	for _, n := range []string{"3", "5", "12", "1"} {
		id, _, err := c.StartRun(ctx, workflows.Start{ID: n, Type: "wide", Input: []byte(n)})
		if err != nil {
			t.Fatal(err)
		}
		var r client.Run
		until(t, ctx, func() bool {
			r, err = c.Run(ctx, id, client.Linearizable)
			return err != nil || r.Paused || r.Status != workflows.Running
		})
		fits := n == "1" || n == "3" && settings == nil
		if err != nil || r.Paused == fits || fits && r.Status != workflows.Completed {
			t.Errorf("%s: the run is %+v, %v", n, r, err)
		}
	}
	if s := said.String(); !strings.Contains(s, "commit in bytes") || strings.Contains(s, "session") {
		t.Errorf("the worker logs %q, want only the refusals", s)
	}
}

// Code may ask for more at once than a commit has room for: it goes in several advances.
func TestManyLargeChildrenAtOnce(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const children = 12
	length := workflows.Define("length", 1, func(ctx workflows.Context, in string) (int, error) {
		if in != "" {
			return len(in), nil
		}
		return 0, nil
	})
	parent := workflows.Define("parent", 1, func(ctx workflows.Context, _ struct{}) (sum int, err error) {
		var list []*workflows.Child[int]
		for i := range children {
			list = append(list, length.StartChild(ctx, strings.Repeat("x", 900<<10), workflows.ChildOptions{ID: fmt.Sprint("c-", i)}))
		}
		for _, f := range list {
			n, err := f.Get(ctx)
			if err != nil {
				return 0, err
			}
			sum += n
		}
		return sum, nil
	})
	var said warnings
	ctx, c := workerAt(t, node(t), workflows.Config{Name: "w", Logger: said.logger()}, parent, length)
	if _, _, err := c.StartRun(ctx, workflows.Start{ID: "p", Type: "parent"}); err != nil {
		t.Fatal(err)
	}
	until(t, ctx, func() bool {
		r, err := c.Run(ctx, client.RunID{ID: "p"}, client.Linearizable)
		if err == nil && r.Paused {
			t.Fatalf("it is paused: %s", r.Note)
		}
		return err == nil && r.Status != workflows.Running
	})
	o, err := c.WaitRun(ctx, client.RunID{ID: "p"})
	if err != nil || string(o.Result) != fmt.Sprint(children*900<<10) {
		t.Errorf("%+v, %v", o, err)
	}
	if s := said.String(); s != "" {
		t.Errorf("the worker warns: %s", s)
	}
}
