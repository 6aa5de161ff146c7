package workflows_test

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/harness"
)

// This is the shortest way through all of edri, so make test runs it.
func TestThreeNodesFinishAWorkflowAndAnswerAQueryAfterAKill(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, 3)
	ctx := harness.Within(t, time.Minute)
	api := harness.Connect(t, c.URLs()...)
	says := func(command string) string {
		t.Helper()
		out := harness.Edri(t, strings.Join(c.URLs(), ","), nil, strings.Fields(command)...)
		if out.Code != 0 {
			t.Fatalf("edri %s: %+v", command, out)
		}
		return out.Stdout
	}
	_, err := api.EnsureBucket(ctx, flowCounts, client.BucketConfig{})
	harness.Must(t, err)
	flowWorker(t, c, "w", "trial")
	harness.AwaitDefined(t, ctx, api, "trial", 1)
	says("workflow start trial --id r1 --input 1")
	for _, err := range api.Tail(ctx, client.Query{Type: flowEffect, From: 1}) { // until the first step is done
		harness.Must(t, err)
		break
	}

	harness.Must(t, harness.Leader(t, c).Kill())
	says("workflow signal r1 more --input 100")
	if got, want := decoded[int](t, []byte(says("workflow wait r1"))), trialResult(1, 100); got != want {
		t.Errorf("the result is %d, want %d", got, want)
	}

	harness.Must(t, c.KillAll())
	harness.Must(t, c.StartAll(ctx))
	harness.Must(t, c.WaitReady(ctx))
	checkEffects(t, ctx, api, []string{"r1"})
	found := says("events query --consistency linearizable --type " + flowEffect)
	if got := strings.Count(found, flowEffect); got != len(trialEffects) {
		t.Errorf("the query finds %d effects, want %d:\n%s", got, len(trialEffects), found)
	}
}
