package workflows_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
)

const runsAtOnce, stepsAtOnce = 6, 3

// queuedFlows has a workflow in a queue, with steps in another. Each run signals a counter at its end.
func queuedFlows(*client.Client) []workflows.Defined {
	call := workflows.NewStep("call", func(ctx context.Context, n int) (int, error) {
		time.Sleep(20 * time.Millisecond) // so that faults meet steps
		if n == 0 && workflows.Attempt(ctx) == 1 {
			return 0, errors.New("busy")
		}
		return n, nil
	}, workflows.StepOptions{Queue: workflows.NewQueue("calls", workflows.Limits{AtOnce: stepsAtOnce, Rate: 200}), Retry: workflows.Retry{Initial: time.Millisecond}})
	return []workflows.Defined{workflows.Define("queued", 1, func(ctx workflows.Context, _ struct{}) (int, error) {
		if err := workflows.All(ctx, call.Start(ctx, 0), call.Start(ctx, 1)); err != nil {
			return 0, err
		}
		return 0, workflows.SignalRun(ctx, "counter", "done", workflows.Info(ctx).ID)
	}, workflows.Options{Queue: workflows.NewQueue("runs", workflows.Limits{AtOnce: runsAtOnce, AtOncePerKey: 1}), KeyAttribute: "customer"})}
}

func TestQueuesKeepTheirLimitsWhoeverIsKilled(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	rounds, batch := 3, 30
	if harness.Soak() {
		rounds = 25
	}
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	c := harness.Start(t, 3)
	ctx := harness.Within(t, time.Duration(rounds)*time.Minute)
	api := harness.Connect(t, c.URLs()...)
	workers := []*cluster.Process{flowWorker(t, c, "w0", "queued"), flowWorker(t, c, "w1", "queued")}
	harness.AwaitDefined(t, ctx, api, "queued", 1)
	harness.Must(t, api.Define(ctx, workflows.Definition{Name: "counter", Version: 1}))
	_, _, err := api.StartRun(ctx, workflows.Start{ID: "counter", Type: "counter"}) // no worker takes its signals
	harness.Must(t, err)
	var runs []client.RunID
	for round := range rounds {
		for i := range batch {
			customer := fmt.Sprint("c", random.IntN(8))
			run, _, err := api.StartRun(ctx, workflows.Start{
				ID: fmt.Sprintf("%s/%d-%d", customer, round, i), Type: "queued", Attributes: map[string]any{"customer": customer}, Priority: random.IntN(4),
			})
			harness.Must(t, err)
			runs = append(runs, run)
		}
		fault := flowFaults[[]int{0, 2, 4, 3, 5, 1}[round%len(flowFaults)]]
		t.Logf("round %d: %s", round, fault.name)
		fault.do(t, c, workers, random)
		harness.Must(t, c.StartAll(ctx))
		harness.Must(t, c.WaitReady(ctx))
	}
	for _, run := range runs {
		if outcome, err := api.WaitRun(ctx, run); err != nil || outcome.Status != workflows.Completed {
			t.Fatalf("run %s: %+v, %v", run.ID, outcome, err)
		}
	}
	queues, err := api.Queues(ctx)
	harness.Must(t, err)
	for _, q := range queues {
		if q.Held+q.Waiting+q.Suspended > 0 || q.Name == "runs" && q.Granted != uint64(len(runs)) {
			t.Errorf("after %d runs: %+v", len(runs), q)
		}
	}
	harness.Must(t, api.TerminateRun(ctx, client.RunID{ID: "counter"}, "")) // which records its signals
	signals := 0
	for _, err := range api.Read(ctx, client.Query{Stream: "run/counter", Type: workflows.HistoryPrefix + workflows.KindUnhandled, Consistency: client.Linearizable}) {
		harness.Must(t, err)
		signals++
	}
	if signals != len(runs) {
		t.Errorf("%d runs sent %d signals", len(runs), signals)
	}
	checkPermitsInHistory(t, ctx, api)
}

// checkPermitsInHistory counts the runs and steps that were under way at each position. It leaves out attempts
// whose worker was lost, because the history tells of a loss only later.
func checkPermitsInHistory(t *testing.T, ctx context.Context, api *client.Client) {
	type attempt struct {
		found string
		seq   uint64
	}
	began, steps := map[attempt]int{}, []int{0} // steps under way, by event
	customers, mostRuns := map[string]string{}, 0
	for e, err := range api.Read(ctx, client.Query{StreamPrefix: "run/c", Consistency: client.Linearizable}) {
		harness.Must(t, err)
		var data run.Seq
		harness.Must(t, json.Unmarshal(e.Data, &data))
		customer, _, _ := strings.Cut(e.Subject, "/")
		steps = append(steps, 0)
		switch strings.TrimPrefix(e.Type, workflows.HistoryPrefix) {
		case workflows.KindPermitAsked:
			if other := customers[customer]; other != "" && other != e.Subject {
				t.Errorf("position %d: %s runs beside %s", e.Position, e.Subject, other)
			}
			customers[customer] = e.Subject
			mostRuns = max(mostRuns, len(customers))
		case workflows.KindCompleted:
			delete(customers, customer)
		case workflows.KindPermitGranted:
			began[attempt{e.Subject, data.Seq}] = len(steps) - 1
		case workflows.KindStepCompleted, workflows.KindStepFailed:
			for i := began[attempt{e.Subject, data.Seq}]; i < len(steps)-1; i++ {
				steps[i]++
			}
		}
	}
	if mostSteps := slices.Max(steps); mostRuns > runsAtOnce || mostSteps > stepsAtOnce || mostRuns < 2 || mostSteps < 2 {
		t.Errorf("%d runs and %d steps were under way at once", mostRuns, mostSteps)
	}
}
