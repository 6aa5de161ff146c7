package harness

import (
	"context"
	"flag"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/internal/format/feature"
)

// Start starts nodes and waits until they are ready. Whatever happens they are
// gone at the end of the test; if it failed, the ends of their logs are shown.
func Start(t *testing.T, nodes int, args ...string) *cluster.Cluster {
	t.Helper()
	c := Prepare(t, nodes, args...)
	ctx := Within(t, 30*time.Second)
	if err := c.StartAll(ctx); err != nil {
		t.Fatal(err)
	}
	if err := c.WaitReady(ctx); err != nil {
		t.Fatal(err)
	}
	return c
}

func Prepare(t *testing.T, nodes int, args ...string) *cluster.Cluster {
	t.Helper()
	return PrepareApart(t, nodes, *roundTrip, args...)
}

var roundTrip = flag.Duration("round-trip", 0, "delay between the nodes, for the fault campaigns")

func PrepareApart(t *testing.T, nodes int, trip time.Duration, args ...string) *cluster.Cluster {
	t.Helper()
	c, err := cluster.New(cluster.Config{Dir: t.TempDir(), Binaries: Binaries, Nodes: nodes, Args: args, RoundTrip: trip})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Errorf("close cluster: %v", err)
		}
		if t.Failed() {
			for _, n := range c.Nodes() {
				t.Logf("end of the log of %s:\n%s", n.Name, Tail(n.LogPath))
			}
		}
	})
	return c
}

// Leader waits for the node that leads.
func Leader(t *testing.T, c *cluster.Cluster) *cluster.Node {
	t.Helper()
	n, err := c.Leader(Within(t, 30*time.Second))
	Must(t, err)
	return n
}

// PatientRaft keeps a busy machine from costing the leader its quorum, which would rightly be a warning.
var PatientRaft = []string{"--heartbeat-timeout", "1s", "--election-timeout", "1s"}

// Restart ends a node in good order and starts it again.
func Restart(t *testing.T, ctx context.Context, n *cluster.Node) {
	t.Helper()
	if code, err := n.Terminate(ctx); code != 0 || err != nil {
		t.Fatalf("stop %s: exit code %d, %v", n.Name, code, err)
	}
	Must(t, n.Start())
	Must(t, n.WaitReady(ctx))
}

// Level is the feature level of edri-server.
const Level = feature.Newest

// RestartAs stops a node in good order and starts another program in its place.
func RestartAs(t *testing.T, ctx context.Context, n *cluster.Node, program string, args ...string) {
	t.Helper()
	if code, err := n.Terminate(ctx); code != 0 || err != nil {
		t.Fatalf("stop %s: exit code %d, %v", n.Name, code, err)
	}
	n.SetProgram(program)
	n.SetArgs(func(before []string) []string { return append(before, args...) })
	Must(t, n.Start())
	Must(t, n.WaitReady(ctx))
}

func ExpectLevel(t *testing.T, ctx context.Context, nodes []*cluster.Node, want uint32) {
	t.Helper()
	for _, n := range nodes {
		s, err := n.Status(ctx)
		Must(t, err)
		if s.FeatureLevel != want {
			t.Errorf("%s says feature level %d, want %d", n.Name, s.FeatureLevel, want)
		}
		if got := MetricOf(t, ctx, n, "edri_feature_level", ""); got != float64(want) {
			t.Errorf("%s measures feature level %v, want %d", n.Name, got, want)
		}
	}
}

// WaitLogged waits until a node has logged a text.
func WaitLogged(t *testing.T, ctx context.Context, n *cluster.Node, text string) {
	t.Helper()
	WaitUntil(t, ctx, func() bool { return strings.Contains(string(LogOf(t, n)), text) })
}

func LogOf(t *testing.T, n *cluster.Node) []byte {
	t.Helper()
	b, err := os.ReadFile(n.LogPath)
	Must(t, err)
	return b
}

func Connect(t *testing.T, servers ...string) *client.Client {
	t.Helper()
	c, err := client.New(client.Config{Servers: servers})
	Must(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func AwaitDefined(t *testing.T, ctx context.Context, api *client.Client, name string, version uint32) {
	t.Helper()
	for {
		known, err := api.Definitions(ctx)
		Must(t, err)
		for _, d := range known {
			if d.Name == name && d.Version >= version {
				return
			}
		}
		time.Sleep(20 * time.Millisecond) // nothing announces it
	}
}
