package workflowstest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
)

// Harness is the cluster under test, with the functions that the suite uses to control it.
type Harness struct {
	Cluster interface {
		workflows.Cluster
		workflows.Client
	}
	// Cancel, Terminate, Retry and Reset act on the latest run with the id.
	Cancel, Terminate func(ctx context.Context, id, reason string) error
	Retry             func(ctx context.Context, id string) error
	Reset             func(ctx context.Context, id string, to event.Revision) error
	// Complete sets the JSON result of an open step in the latest run with the id.
	Complete func(ctx context.Context, id, step, result string) error
	// Append appends an event to a stream, and Read returns all events of a stream.
	Append func(ctx context.Context, stream string, e event.Event) error
	Read   func(ctx context.Context, stream string) ([]event.Recorded, error)
	// CreateBucket makes a bucket of keys.
	CreateBucket func(ctx context.Context, name string) error
}

// Harness returns the harness of a cluster in memory.
func (c *Cluster) Harness() Harness {
	return Harness{
		Cluster:   c,
		Cancel:    func(_ context.Context, id, reason string) error { return c.Cancel(id, reason) },
		Terminate: func(_ context.Context, id, reason string) error { return c.Terminate(id, reason) },
		Retry:     func(_ context.Context, id string) error { return c.Retry(id) },
		Reset: func(_ context.Context, id string, to event.Revision) error {
			_, err := c.Reset(id, to)
			return err
		},
		Complete: func(ctx context.Context, id, step, result string) error {
			return c.complete(ctx, &edriv1.CompleteStep{Id: id, Step: step, Result: result})
		},
		Append: func(_ context.Context, stream string, e event.Event) error {
			_, err := c.AppendEvent(stream, e)
			return err
		},
		Read:         func(_ context.Context, stream string) ([]event.Recorded, error) { return c.Stream(stream), nil },
		CreateBucket: func(_ context.Context, name string) error { return c.CreateBucket(name) },
	}
}

// Run tests that a cluster gives the answers on which programs and their tests rely. The test cluster and a real
// node must both pass. The callback must return an empty cluster.
func Run(t *testing.T, open func(t *testing.T) Harness) {
	h := open(t)
	ctx := t.Context()
	if err := h.CreateBucket(ctx, "there"); err != nil {
		t.Fatal(err)
	}
	runner, err := workflows.NewRunner(workflows.Config{Logger: slog.New(slog.DiscardHandler)}, suiteFlows...)
	if err != nil {
		t.Fatal(err)
	}
	working, stop := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- runner.Run(working, h.Cluster) }()
	defer func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}()
	first := &scene{Harness: h, ctx: ctx, id: "first"}
	for { // retry until the worker has registered its workflows
		if _, err := first.run("last", "null"); err == nil {
			break
		} else if event.CodeOf(err) != event.CodeNotFound || timing.Sleep(ctx, 10*time.Millisecond) != nil {
			t.Fatal(err)
		}
	}
	for _, q := range questions {
		t.Run(q.name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(ctx, patience)
			defer cancel()
			s := &scene{Harness: h, ctx: ctx, id: strings.ReplaceAll(q.name, " ", "-")}
			if got := s.tell(q.ask(s)); got != q.want {
				t.Errorf("got  %s\nwant %s", got, q.want)
			}
		})
	}
}

// patience is the timeout for one test case.
const patience = 20 * time.Second

// scene is the environment of one test case, with a unique run id.
type scene struct {
	Harness
	ctx context.Context
	id  string
}

// question is one test case. It calls the cluster, and expects a string or an error with its code.
type question struct {
	name string
	ask  func(s *scene) (string, error)
	want string
}

func (s *scene) tell(answer string, err error) string {
	if failure, ok := errors.AsType[*workflows.Error](err); ok {
		answer = fmt.Sprintf("%s! %s", failure.Type, failure.Message)
	} else if err != nil {
		answer = fmt.Sprintf("%s: %s", event.CodeOf(err), strings.TrimPrefix(err.Error(), string(event.CodeOf(err))+": "))
	}
	return runNumber.ReplaceAllString(strings.ReplaceAll(answer, s.id, "ID"), "ID/N")
}

var runNumber = regexp.MustCompile(`ID/[0-9]+`)

// start starts a run of a workflow, with the test case's run id.
func (s *scene) start(flow, input string) error {
	_, err := s.begin(workflows.Start{Type: flow, Input: []byte(input)})
	return err
}

func (s *scene) begin(start workflows.Start) (string, error) {
	start.ID = cmp.Or(start.ID, s.id)
	start.Type = cmp.Or(start.Type, "echo")
	_, byThis, err := s.Cluster.StartRun(s.ctx, start)
	return fmt.Sprintf("started: %t", byThis), err
}

// end waits for the end of the run, or for its pause.
func (s *scene) end() (string, error) {
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	paused := make(chan string, 1)
	go func() {
		for timing.Sleep(ctx, 10*time.Millisecond) == nil {
			if why := s.pause(); why != "" {
				paused <- why
				cancel()
			}
		}
	}()
	o, err := s.Cluster.WaitRun(ctx, workflows.RunID{ID: s.id})
	if err != nil {
		select {
		case why := <-paused:
			return "paused: " + why, nil
		default:
			return "", err
		}
	}
	if o.Err != nil {
		return fmt.Sprintf("%s: %s: %s", o.Status, o.Err.Type, o.Err.Message), nil
	}
	return fmt.Sprintf("%s %s", o.Status, o.Result), nil
}

// pause returns the reason for the run's last pause, or "" if it was never paused.
func (s *scene) pause() (why string) {
	history, _ := s.Read(s.ctx, workflows.HistoryStream(s.id))
	for _, e := range history {
		var n run.Note
		if e.Type == workflows.HistoryPrefix+workflows.KindPaused && json.Unmarshal(e.Data, &n) == nil {
			why = n.Reason + " " + string(n.Details)
		}
	}
	return why
}

// run runs a workflow to its end.
func (s *scene) run(flow, input string) (string, error) {
	if err := s.start(flow, input); err != nil {
		return "", err
	}
	return s.end()
}

// The function then builds a test case. The case runs the workflow "echo" to its end, and calls the callback
// afterwards.
func then(do func(s *scene) error) func(*scene) (string, error) {
	return func(s *scene) (string, error) {
		if _, err := s.run("echo", `"x"`); err != nil {
			return "", err
		}
		return "done", do(s)
	}
}
