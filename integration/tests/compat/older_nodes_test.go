package compat_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/workflows"
)

// A cluster of a released version is upgraded node by node under load. It stays at that
// version's feature level until the last node is of today.
func TestNodesOfTodayWorkBesideReleasedOnes(t *testing.T) {
	needsSoak(t)
	for _, r := range releases {
		t.Run(r.commit, func(t *testing.T) { upgradeFrom(t, r.commit, r.level) })
	}
	t.Run("queues", testQueuesWaitForTheUpgrade)
	t.Run("deliveries", testDeliveriesOutliveTheUpgrade)
	t.Run("traces", testReleasedNodesTakeTracedWork)
	t.Run("where", testReleasedNodesNeverAnswerUnfiltered)
}

// startReleased starts three nodes of a released version.
func startReleased(t *testing.T, ctx context.Context, version string) *cluster.Cluster {
	program := harness.BuildReleased(t, ctx, version)
	c := harness.Prepare(t, 3)
	for _, n := range c.Nodes() {
		n.SetProgram(program)
	}
	harness.Must(t, c.StartAll(ctx))
	harness.Must(t, c.WaitReady(ctx))
	return c
}

func upgradeFrom(t *testing.T, version string, itsLevel uint32) {
	ctx := harness.Within(t, 10*time.Minute)
	c := startReleased(t, ctx, version)
	nodes := c.Nodes()
	w, l := harness.StartLoad(t, c, 4)
	harness.Must(t, w.WaitFor(ctx, 1000))
	for _, n := range nodes {
		harness.ExpectLevel(t, ctx, nodes, itsLevel)
		harness.RestartAs(t, ctx, n, "edri-server")
		harness.Must(t, w.WaitFor(ctx, 1000))
	}
	harness.WaitUntil(t, ctx, func() bool {
		s, err := nodes[0].Status(ctx)
		return err == nil && s.FeatureLevel == harness.Level
	})
	harness.Must(t, w.WaitFor(ctx, 1000))
	harness.StopLoad(t, w)
	harness.CheckHistories(t, c, l)
}

// Beside released nodes, queues are refused, and a run whose step has a queue waits for the upgrade.
func testQueuesWaitForTheUpgrade(t *testing.T) {
	ctx := harness.Within(t, 10*time.Minute)
	c := startReleased(t, ctx, "7da67d52")
	harness.RestartAs(t, ctx, c.Nodes()[0], "edri-server")
	api, today := harness.Connect(t, c.URLs()...), harness.Connect(t, c.Nodes()[0].URL())
	bank := workflows.NewQueue("bank", workflows.Limits{AtOnce: 1})
	var calls atomic.Int32
	charge := workflows.NewStep("charge", func(context.Context, int) (int32, error) { return calls.Add(1), nil }, workflows.StepOptions{Queue: bank})
	runner, err := workflows.NewRunner(workflows.Config{}, workflows.Define("pay", 1, charge.Do))
	harness.Must(t, err)
	working, stopWork := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { _ = runner.Run(working, api) }) // the run shows whether it works
	t.Cleanup(func() { stopWork(); running.Wait() })
	harness.AwaitDefined(t, ctx, api, "pay", 1)
	run, _, err := api.StartRun(ctx, workflows.Start{Type: "pay", Input: []byte("1")})
	harness.Must(t, err)

	_, _, urgent := today.StartRun(ctx, workflows.Start{Type: "pay", Priority: 1})
	for what, err := range map[string]error{
		"a queue": today.SetQueue(ctx, "bank", workflows.Limits{AtOnce: 1}), "a priority": urgent,
		"a workflow with a queue": today.Define(ctx, workflows.Definition{Name: "import", Version: 1, Queue: bank}),
	} {
		if event.CodeOf(err) != event.CodeInvalid {
			t.Errorf("%s beside released nodes: %v, want invalid", what, err)
		}
	}
	for _, n := range c.Nodes()[1:] {
		if calls.Load() > 0 {
			t.Fatal("the step has run without a permit")
		}
		harness.RestartAs(t, ctx, n, "edri-server")
	}
	outcome, err := api.WaitRun(ctx, run)
	harness.Must(t, err)
	q, err := api.Queue(ctx, "bank", "")
	if outcome.Status != workflows.Completed || err != nil || q.Granted == 0 || q.Held != 0 {
		t.Errorf("after the upgrade: %+v, queue %+v, %v", outcome, q, err)
	}
}
