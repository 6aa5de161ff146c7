package workflows_test

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

var (
	adds  = workflows.NewUpdate[int, int]("add")
	total = workflows.NewQuery[struct{}, int]("total")
	stops = workflows.NewSignal[bool]("stop")
)

// sums adds numbers until it hears a true "stop".
var sums = workflows.Define("sums", 1, func(ctx workflows.Context, sum int) (int, error) {
	total.Handle(ctx, func(struct{}) (int, error) { return sum, nil })
	adds.Handle(ctx, func(_ workflows.Context, n int) (int, error) {
		sum += n
		return sum, nil
	}, func(n int) error {
		if n < 0 {
			return workflows.NewError("negative", "adds only", nil)
		}
		return nil
	})
	for {
		if stop, err := stops.Receive(ctx); stop || err != nil {
			return sum, err
		}
	}
})

func TestARunIsSpokenToWithTypes(t *testing.T) {
	t.Parallel()
	workflowstest.Test(t, func(ctx context.Context, c *workflowstest.Cluster) {
		run, err := sums.Start(ctx, c, 3, workflows.StartOptions{ID: "s"})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := adds.Send(ctx, c, "s", 4); got != 7 || err != nil {
			t.Errorf("add 4: %d, %v", got, err)
		}
		if got, err := adds.Send(ctx, c, "s", -1); got != 0 || !errors.Is(err, &workflows.Error{Type: "negative"}) {
			t.Errorf("add -1: %d, %v", got, err)
		}
		if err := stops.Send(ctx, c, "s", false); err != nil {
			t.Error(err)
		}
		if got, err := total.Send(ctx, c, "s", struct{}{}); got != 7 || err != nil {
			t.Errorf("total: %d, %v", got, err)
		}
		if err := stops.Send(ctx, c, "s", true); err != nil {
			t.Error(err)
		}
		for _, r := range []workflows.RunOf[int]{run, sums.Attach(c, "s")} {
			if got, err := r.Result(ctx); got != 7 || err != nil {
				t.Errorf("result: %d, %v", got, err)
			}
		}
	}, sums)
}

// A handle is of one run, also when its ID has another.
func TestAHandleKeepsToItsRun(t *testing.T) {
	t.Parallel()
	workflowstest.Test(t, func(ctx context.Context, c *workflowstest.Cluster) {
		var runs []workflows.RunOf[int]
		for n := range 3 {
			run, err := sums.Start(ctx, c, n, workflows.StartOptions{ID: "s", Conflict: workflows.ConflictTerminate})
			if err != nil {
				t.Fatal(err)
			}
			runs = append(runs, run)
		}
		if err := stops.Send(ctx, c, "s", true); err != nil {
			t.Fatal(err)
		}
		for n, run := range runs {
			got, err := run.Result(ctx)
			if last := n == 2; last && (got != 2 || err != nil) || !last && !errors.Is(err, &workflows.Error{Type: workflows.ErrorTerminated}) {
				t.Errorf("run %d: %d, %v", n, got, err)
			}
		}
	}, sums)
}

// An error of a value is not one of the run.
func TestValuesThatAreNotOfTheirType(t *testing.T) {
	t.Parallel()
	text := workflows.Define("sums", 1, func(workflows.Context, float64) (string, error) { return "", nil })
	large := workflows.Define("sums", 1, func(workflows.Context, string) (int, error) { return 0, nil })
	invalid := func(what string, err error, code event.Code, says string) {
		t.Helper()
		e := (*workflows.Error)(nil)
		if event.CodeOf(err) != code || errors.As(err, &e) || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v; want %s: … %s", what, err, code, says)
		}
	}
	workflowstest.Test(t, func(ctx context.Context, c *workflowstest.Cluster) {
		_, err := text.Start(ctx, c, math.NaN(), workflows.StartOptions{ID: "s"})
		invalid("input", err, event.CodeInvalid, "input of workflow sums")
		_, err = large.Start(ctx, c, strings.Repeat("x", event.MaxDataBytes), workflows.StartOptions{ID: "s"})
		invalid("large input", err, event.CodeTooLarge, "input of workflow sums")
		_, err = sums.Start(ctx, c, 1, workflows.StartOptions{ID: "s", Memo: func() {}})
		invalid("memo", err, event.CodeInvalid, "memo of workflow sums")
		if _, err := c.Look("s"); event.CodeOf(err) != event.CodeNotFound {
			t.Errorf("a run was started: %v", err)
		}

		run, err := sums.Start(ctx, c, 1, workflows.StartOptions{ID: "s"})
		if err != nil {
			t.Fatal(err)
		}
		invalid("signal", workflows.NewSignal[chan int]("stop").Send(ctx, c, "s", nil), event.CodeInvalid, "input of signal stop")
		_, err = workflows.NewQuery[struct{}, string]("total").Send(ctx, c, "s", struct{}{})
		invalid("answer", err, event.CodeInvalid, "answer to query total: is a number, and not a text")
		_, err = workflows.NewUpdate[string, int]("add").Send(ctx, c, "s", "four")
		if !errors.Is(err, &workflows.Error{Type: workflows.ErrorInvalid}) { // which the code's side says
			t.Errorf("update: %v", err)
		}
		if err := stops.Send(ctx, c, "s", true); err != nil {
			t.Fatal(err)
		}
		_, err = text.Attach(c, "s").Result(ctx)
		invalid("result", err, event.CodeInvalid, "result of run s: is a number, and not a text")
		if got, err := run.Result(ctx); got != 1 || err != nil {
			t.Errorf("result: %d, %v", got, err)
		}
	}, sums)
}

// caller is a client whose calls a test changes.
type caller struct {
	workflows.Client
	start  func(context.Context, workflows.Start) (workflows.RunID, bool, error)
	define func(context.Context, workflows.Definition) error
}

func (c *caller) StartRun(ctx context.Context, s workflows.Start) (workflows.RunID, bool, error) {
	if c.start == nil {
		return c.Client.StartRun(ctx, s)
	}
	return c.start(ctx, s)
}

func (c *caller) Define(ctx context.Context, d workflows.Definition) error {
	if c.define == nil {
		return c.Client.Define(ctx, d)
	}
	return c.define(ctx, d)
}

func TestAStartWhoseDefinitionIsRefused(t *testing.T) {
	t.Parallel()
	cluster := workflowstest.NewCluster()
	refused := event.Errorf(event.CodeDenied, "you may not define")
	c := &caller{Client: cluster, define: func(context.Context, workflows.Definition) error { return refused }}
	run, err := sums.Start(t.Context(), c, 1, workflows.StartOptions{ID: "s"})
	if !errors.Is(err, refused) || !strings.Contains(err.Error(), "sums") || run.ID() != "s" {
		t.Errorf("run %s: %v", run.ID(), err)
	}
	if _, err := cluster.Look("s"); event.CodeOf(err) != event.CodeNotFound {
		t.Errorf("a run was started: %v", err)
	}
}

// A start defines a workflow only where nobody has: else it could move the starts of others.
func TestAStartLeavesAKnownWorkflowAsItIs(t *testing.T) {
	t.Parallel()
	newer := workflows.Define("sums", 2, func(workflows.Context, int) (int, error) { return 2, nil })
	workflowstest.Test(t, func(ctx context.Context, c *workflowstest.Cluster) {
		run, err := newer.Start(ctx, c, 1)
		if err != nil {
			t.Fatal(err)
		}
		if err := stops.Send(ctx, c, run.ID(), true); err != nil {
			t.Fatal(err)
		}
		if got, err := run.Result(ctx); got != 1 || err != nil {
			t.Errorf("result %d, %v; want that of version 1", got, err)
		}
	}, sums)
}

// Another program defines a higher version between the first start and the definition.
func TestAStartWhoseWorkflowGetsAHigherVersionMeanwhile(t *testing.T) {
	t.Parallel()
	cluster := workflowstest.NewCluster()
	c := &caller{Client: cluster, define: func(ctx context.Context, d workflows.Definition) error {
		higher := d
		higher.Version = 3
		return errors.Join(cluster.Define(ctx, higher), cluster.Define(ctx, d))
	}}
	started, err := sums.Start(t.Context(), c, 1)
	if err != nil {
		t.Fatal(err)
	}
	var begun run.Started
	if err := json.Unmarshal(cluster.Recorded(started.RunID().Number)[0].Data, &begun); err != nil || begun.Version != 3 {
		t.Errorf("it began with version %d: %v", begun.Version, err)
	}
}

func TestTwoCallersStartBeforeAnyWorker(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cluster := workflowstest.NewCluster()
		// Both have heard that the workflow is not known before one defines it.
		var asked sync.WaitGroup
		asked.Add(2)
		both := &caller{Client: cluster, define: func(ctx context.Context, d workflows.Definition) error {
			asked.Done()
			asked.Wait()
			return cluster.Define(ctx, d)
		}}
		runs := make([]workflows.RunOf[string], 2)
		var callers sync.WaitGroup
		for i := range runs {
			callers.Go(func() {
				var err error
				if runs[i], err = hello.Start(t.Context(), both, "all"); err != nil {
					t.Error(err)
				}
			})
		}
		callers.Wait()
		ctx, stop := context.WithCancel(t.Context())
		runner, err := workflows.NewRunner(workflows.Config{}, hello)
		if err != nil {
			t.Fatal(err)
		}
		ended := make(chan error)
		go func() { ended <- runner.Run(ctx, cluster) }()
		for _, run := range runs {
			if got, err := run.Result(ctx); got != "hello, all" || err != nil {
				t.Errorf("%s: %q, %v", run.ID(), got, err)
			}
		}
		if runs[0].ID() == runs[1].ID() {
			t.Errorf("both are %s", runs[0].ID())
		}
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}

var hello = workflows.Define("hello", 1, func(_ workflows.Context, name string) (string, error) { return "hello, " + name, nil })

// Whoever got no answer starts again, and has the run of the first start.
func TestAStartIsRepeatedAfterALostAnswer(t *testing.T) {
	t.Parallel()
	workflowstest.Test(t, func(ctx context.Context, c *workflowstest.Cluster) {
		lost := event.Errorf(event.CodeOutcomeUnknown, "the answer is lost")
		deaf := &caller{Client: c, start: func(ctx context.Context, s workflows.Start) (workflows.RunID, bool, error) {
			run, _, err := c.StartRun(ctx, s)
			return workflows.RunID{ID: run.ID}, false, errors.Join(err, lost)
		}}
		once := workflows.StartOptions{ID: "h", Reuse: workflows.ReuseNever}
		run, err := hello.Start(ctx, deaf, "all", once)
		if !errors.Is(err, lost) || run.ID() != "h" {
			t.Fatalf("run %s: %v", run.ID(), err)
		}
		if got, err := run.Result(ctx); got != "hello, all" || err != nil {
			t.Errorf("result %q, %v", got, err)
		}
		if _, err := hello.Start(ctx, c, "all", once); event.CodeOf(err) != event.CodeExists {
			t.Errorf("the repetition says %v", err)
		}
		if got, err := hello.Attach(c, "h").Result(ctx); got != "hello, all" || err != nil {
			t.Errorf("result %q, %v", got, err)
		}
	}, hello)
}
