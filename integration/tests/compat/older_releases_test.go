package compat_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/format/feature"
)

// The releases below the floor have no rolling upgrade. Their nodes are killed at different times, so their logs differ.
func TestAnOlderReleaseIsUpgradedWithDowntime(t *testing.T) {
	needsSoak(t)
	for _, r := range releases {
		if r.level < feature.Floor {
			t.Run(r.commit, func(t *testing.T) { upgradeWithDowntime(t, r) })
		}
	}
}

func upgradeWithDowntime(t *testing.T, r released) {
	c := startReleased(t, harness.Within(t, compileTime), r.commit)
	ctx := harness.Within(t, 5*time.Minute)
	leader := harness.Leader(t, c)
	first, second := c.Followers(leader)[0], c.Followers(leader)[1]
	const eventsPerPhase = 20
	write := func(phase string) {
		for i := range eventsPerPhase {
			harness.WaitUntil(t, ctx, func() bool { return postEvent(ctx, leader, "orders", fmt.Sprint(phase, i)) == nil })
		}
	}
	write("a")

	harness.Must(t, first.Kill())
	first.SetProgram("edri-server")
	expectExit(t, ctx, first, 1, "stop all nodes")
	write("b")
	harness.Must(t, second.Kill())
	_ = postEvent(harness.Within(t, time.Second), leader, "unacknowledged", "1") // only the leader's log can get it
	harness.Must(t, leader.Kill())

	second.SetProgram("edri-server")
	harness.Must(t, first.Start())
	harness.Must(t, second.Start())
	harness.Must(t, first.WaitReady(ctx))
	harness.Must(t, second.WaitReady(ctx))
	harness.ExpectLevel(t, ctx, []*cluster.Node{first, second}, feature.Floor)
	expectExit(t, ctx, leader, 12, "")

	leader.SetProgram("edri-server")
	harness.Must(t, leader.Start())
	write("c")
	_, err := c.Join()
	harness.Must(t, err)
	harness.Must(t, c.WaitReady(ctx))
	for _, n := range c.Nodes() {
		awaitLevelAt(t, n, feature.Newest)
		out := harness.Edri(t, n.URL(), nil, "events", "query", "--stream", "orders", "--consistency", "linearizable", "-o", "jsonl")
		if got := strings.Count(out.Stdout, "\n"); got != 3*eventsPerPhase {
			t.Errorf("%s has %d events, want %d: %s", n.Name, got, 3*eventsPerPhase, out.Stderr)
		}
	}
}

// startReleased starts three nodes of a released version.
func startReleased(t *testing.T, ctx context.Context, version string, args ...string) *cluster.Cluster {
	program := harness.BuildReleased(t, ctx, version)
	c := harness.Prepare(t, 3, args...)
	for _, n := range c.Nodes() {
		n.SetProgram(program)
	}
	harness.Must(t, c.StartAll(ctx))
	harness.Must(t, c.WaitReady(ctx))
	return c
}

// expectExit starts a node, which must exit with a code and log a text.
func expectExit(t *testing.T, ctx context.Context, n *cluster.Node, want int, text string) {
	t.Helper()
	before := len(harness.LogOf(t, n))
	harness.Must(t, n.Start())
	code, err := n.WaitExit(ctx)
	if said := string(harness.LogOf(t, n)[before:]); code != want || err != nil || !strings.Contains(said, text) {
		t.Fatalf("%s: exit code %d, %v; want %d and %q in:\n%s", n.Name, code, err, want, text, said)
	}
}

// postEvent appends an event over HTTP, which works with every release.
func postEvent(ctx context.Context, n *cluster.Node, stream, id string) error {
	body := fmt.Sprintf(`{"specversion":"1.0","id":%q,"source":"/%s","type":"posted"}`, id, stream)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, n.URL()+"/v1/events?stream="+stream, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/cloudevents+json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("append at %s: %s: %s", n.Name, response.Status, answer)
	}
	return err
}
