package nodes_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/ledger"
	"github.com/edri-io/edri/internal/base/slow"
)

// wrongBy is how far the wrong clock is ahead; rightWithin how far a stamp may be from
// this machine's clock, with the way of a request in it.
const (
	wrongBy     = 30 * time.Second
	rightWithin = 2 * time.Second
)

func TestAWrongClockIsAnAlarmAndStampsNothing(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Prepare(t, 3)
	ctx := harness.Within(t, 2*time.Minute)
	wrong := c.Nodes()[0] // a stopping leader prefers the first of equal successors
	wrong.SetProgram("trial")
	wrong.SetArgs(func(args []string) []string { return append(args, "--trial-clock-ahead", wrongBy.String()) })
	harness.Must(t, c.StartAll(ctx))
	harness.Must(t, c.WaitReady(ctx))

	// Every node says whose clock it is, the command line and the metrics by how much.
	for _, n := range c.Nodes() {
		waitAlarm(t, ctx, n, "the clock of "+wrong.Name+".")
		s, err := n.Status(ctx)
		harness.Must(t, err)
		if len(s.Alarms) != 1 {
			t.Errorf("%s has alarms %q, want the one of %s's clock", n.Name, s.Alarms, wrong.Name)
		}
		clock := harness.MetricOf(t, ctx, n, "edri_clock_skew_seconds", wrong.Name+".")
		if clock < (wrongBy-rightWithin).Seconds() || clock > (wrongBy+rightWithin).Seconds() {
			t.Errorf("%s measures %v s of %s's clock, want %v", n.Name, clock, wrong.Name, wrongBy)
		}
		if alarms := harness.MetricOf(t, ctx, n, "edri_alarms", ""); alarms != 1 {
			t.Errorf("%s counts %v alarms, want 1", n.Name, alarms)
		}
	}
	status := harness.Edri(t, c.URLs()[0], nil, "cluster", "status").Stdout
	if !strings.Contains(status, "ALARM: the clock of "+wrong.Name+".") {
		t.Errorf("cluster status does not tell of the clock:\n%s", status)
	}
	t.Logf("edri cluster status:\n%s", status)

	// Whoever leads, events have the time of the majority.
	l := ledger.New()
	expectRightStamp(t, ctx, c, l, "before")
	for try := 0; !stampsAsLeader(t, ctx, c, l, wrong, fmt.Sprint("try ", try)); try++ {
		if ctx.Err() != nil {
			t.Fatalf("%s has never led", wrong.Name)
		}
		leads := harness.Leader(t, c)
		if code, err := leads.Terminate(ctx); code != 0 || err != nil {
			t.Fatalf("stop %s: exit code %d, %v", leads.Name, code, err)
		}
		harness.Must(t, leads.Start())
		harness.Must(t, c.WaitReady(ctx))
	}

	// The alarm ends with its reason.
	if code, err := wrong.Terminate(ctx); code != 0 || err != nil {
		t.Fatalf("stop %s: exit code %d, %v", wrong.Name, code, err)
	}
	wrong.SetProgram("edri-server")
	wrong.SetArgs(func(args []string) []string { return args[:len(args)-2] })
	harness.Must(t, wrong.Start())
	harness.Must(t, c.WaitReady(ctx))
	for _, n := range c.Nodes() {
		harness.WaitUntil(t, ctx, func() bool {
			s, err := n.Status(ctx)
			return err == nil && len(s.Alarms) == 0
		})
	}
	harness.CheckHistories(t, c, l)
}

// stampsAsLeader checks the stamp of an event if a node leads. It reports whether that node has stamped it.
func stampsAsLeader(t *testing.T, ctx context.Context, c *cluster.Cluster, l *ledger.Ledger, n *cluster.Node, id string) bool {
	t.Helper()
	before, err := n.Status(ctx)
	if err != nil || harness.Leader(t, c) != n {
		return false
	}
	expectRightStamp(t, ctx, c, l, id)
	after, err := n.Status(ctx)
	return err == nil && after.Term == before.Term
}

// expectRightStamp appends an event and compares its stamp with this machine's clock.
func expectRightStamp(t *testing.T, ctx context.Context, c *cluster.Cluster, l *ledger.Ledger, id string) {
	t.Helper()
	cl, err := client.New(client.Config{Servers: c.URLs()})
	harness.Must(t, err)
	defer cl.Close()
	e := event.Event{ID: id, Source: "/integration/clock", Type: "test.clock"}
	l.Sent(e)
	before := time.Now()
	done, err := cl.Append(ctx, "clock", event.ExpectAny, e)
	harness.Must(t, err)
	l.Acknowledged(ledger.Key{Source: e.Source, ID: e.ID}, done.Position, done.Revision)
	harness.WaitUntil(t, ctx, func() bool {
		status, err := cl.Status(ctx)
		if err != nil || status.LastPosition < done.Position {
			return false
		}
		if early, late := before.Add(-rightWithin), time.Now().Add(rightWithin); status.LastStamp.Before(early) || status.LastStamp.After(late) {
			t.Errorf("the stamp of event %q is %v, want %v to %v", id, status.LastStamp, early, late)
		}
		return true
	})
}
