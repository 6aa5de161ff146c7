package sdk_test

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/line"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

func TestAPythonWorkerMovesToADistantLeader(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	harness.SkipUnless(t, "Python", "python3", "-c", "import ssl")
	workerMovesToLeader(t, "python3", filepath.Join(harness.PythonSDK(t), "tests", "bench.py"), "PYTHONPATH="+harness.PythonSDK(t))
}

func TestAPythonStepTakesOneRoundTripToItsHost(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	harness.SkipUnless(t, "Python", "python3", "-c", "import ssl")
	stepTakesOneTrip(t, "python3", filepath.Join(harness.PythonSDK(t), "tests", "bench.py"), "PYTHONPATH="+harness.PythonSDK(t))
}

func playsEarlyTurns(t *testing.T, sdk harness.TypeScriptSDK) {
	stepTakesOneTrip(t, "node", filepath.Join(string(sdk), "dist", "test", "bench.js"))
}

// stepTakesOneTrip looks at the fastest of a run's steps. Without an early turn, no step can take less than two trips.
func stepTakesOneTrip(t *testing.T, program, script string, env ...string) {
	const roundTrip = 300 * time.Millisecond
	c, ctx := harness.Start(t, 1), harness.Within(t, 3*time.Minute)
	l, err := line.Open(c.Nodes()[0].API)
	harness.Must(t, err)
	t.Cleanup(l.Close)
	l.Set(line.Fault{Delay: roundTrip / 2})
	caller := startBenchWorker(t, c, l.Addresses(), program, script, env)
	id := runBenchSteps(t, ctx, caller)

	var last time.Time
	fastest := time.Hour
	for e, err := range caller.Read(ctx, client.Query{Stream: workflows.HistoryStream(id.ID), Type: workflows.HistoryPrefix + workflows.KindStepCompleted}) {
		harness.Must(t, err)
		fastest = min(fastest, e.Stamp.Sub(last))
		last = e.Stamp
	}
	if fastest >= 2*roundTrip {
		t.Errorf("the fastest step took %v, want one round trip of %v", fastest, roundTrip)
	}
	crossEarlyTurn(t, ctx, caller)
}

// crossEarlyTurn signals a run just after a step's commit. The next step is then on its way to the distant worker,
// so the signal crosses that step's result.
func crossEarlyTurn(t *testing.T, ctx context.Context, caller *client.Client) {
	id, _, err := caller.StartRun(ctx, workflows.Start{Type: "bench-steps", Input: []byte("4")})
	harness.Must(t, err)
	completed := client.Query{Stream: workflows.HistoryStream(id.ID), Type: workflows.HistoryPrefix + workflows.KindStepCompleted, From: 1}
	for _, err := range caller.Tail(ctx, completed) {
		harness.Must(t, err)
		break
	}
	if err := caller.SignalRun(ctx, id, workflows.Signal{Name: "unread"}); err != nil {
		t.Logf("the signal has missed the run: %v", err)
	}
	if outcome, err := caller.WaitRun(ctx, id); err != nil || string(outcome.Result) != "4" {
		t.Errorf("got %+v, %v, want the result 4", outcome, err)
	}
}

// startBenchWorker starts the benchmark's worker, and returns a client that reaches the nodes directly.
func startBenchWorker(t *testing.T, c *cluster.Cluster, urls []string, program, script string, env []string) *client.Client {
	log := filepath.Join(t.TempDir(), "worker.log")
	worker := cluster.NewProcess("worker", log, program, append(env, "EDRI_URL="+strings.Join(urls, ",")), script, "work")
	harness.Must(t, worker.Start())
	t.Cleanup(func() { t.Logf("the worker has ended: %v\n%s", worker.Kill(), harness.Tail(log)) })
	caller, err := client.New(client.Config{Servers: c.URLs()})
	harness.Must(t, err)
	t.Cleanup(func() { harness.Must(t, caller.Close()) })
	harness.Must(t, caller.Define(harness.Within(t, time.Minute), workflows.Definition{Name: "bench-steps", Version: 1}))
	return caller
}

// runBenchSteps waits for a new run of five steps.
func runBenchSteps(t *testing.T, ctx context.Context, caller *client.Client) client.RunID {
	id, _, err := caller.StartRun(ctx, workflows.Start{Type: "bench-steps", Input: []byte("5")})
	harness.Must(t, err)
	if outcome, err := caller.WaitRun(ctx, id); err != nil || string(outcome.Result) != "5" {
		t.Fatalf("got %+v, %v, want the result 5", outcome, err)
	}
	return id
}

func movesToLeader(t *testing.T, sdk harness.TypeScriptSDK) {
	workerMovesToLeader(t, "node", filepath.Join(string(sdk), "dist", "test", "bench.js"))
}

// workerMovesToLeader starts a worker that reaches only a follower, and then opens the way to the leader.
func workerMovesToLeader(t *testing.T, program, script string, env ...string) {
	c, ctx := harness.Start(t, 3), harness.Within(t, 3*time.Minute)
	first := harness.Leader(t, c)
	far := line.Fault{Delay: 10 * time.Millisecond}
	var lines []*line.Line
	var urls []string
	for _, n := range append(c.Followers(first), first) {
		l, err := line.Open(n.API)
		harness.Must(t, err)
		t.Cleanup(l.Close)
		l.Set(line.Fault{Cut: true})
		lines, urls = append(lines, l), append(urls, l.Addresses()...)
	}
	lines[0].Set(far)
	caller := startBenchWorker(t, c, urls, program, script, env)
	run := func() { runBenchSteps(t, ctx, caller) }

	run()
	for _, l := range lines {
		l.Set(far)
	}
	for harness.MetricOf(t, ctx, harness.Leader(t, c), "edri_host_workers", "") == 0 {
		run()
	}
	run()
	for e, err := range caller.Read(ctx, client.Query{Type: workflows.HistoryPrefix + workflows.KindWorkerLost}) {
		t.Errorf("%s has lost its worker: %v", e.Stream, err)
	}
}
