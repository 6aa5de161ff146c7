package nodes_test

import (
	"testing"
	"time"

	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestLeaderStopsGracefullyAndHandsLeadershipOver(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3)
	ctx := harness.Within(t, time.Minute)
	w, ledger := harness.StartLoad(t, c, 8)
	harness.Must(t, w.WaitFor(ctx, 200))
	old := harness.Leader(t, c)

	began := time.Now()
	code, err := old.Terminate(harness.Within(t, 20*time.Second))
	harness.Must(t, err)
	if code != 0 {
		t.Errorf("exit code %d, want 0", code)
	}
	if took := time.Since(began); took > 5*time.Second {
		t.Errorf("stopping took %v, want 5s at most", took)
	}
	// Who was handed the leadership leads before the old leader is gone: no
	// election timeout lies between.
	if next := harness.Leader(t, c); next == old {
		t.Errorf("%s still leads", old.Name)
	}
	waited, err := w.First(ctx)
	harness.Must(t, err)
	t.Logf("first acknowledgement %v after the leader's end", waited.Round(time.Millisecond))
	harness.Must(t, old.Start())
	harness.Must(t, old.WaitReady(ctx))
	harness.StopLoad(t, w)
	harness.CheckHistories(t, c, ledger)
}

func TestWholeClusterStopsGracefullyAndComesBack(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3)
	ctx := harness.Within(t, time.Minute)
	w, ledger := harness.StartLoad(t, c, 8)
	harness.Must(t, w.WaitFor(ctx, 200))
	harness.StopLoad(t, w)
	for _, n := range c.Nodes() {
		began := time.Now()
		code, err := n.Terminate(harness.Within(t, 20*time.Second))
		harness.Must(t, err)
		if took := time.Since(began); code != 0 || took > 5*time.Second {
			t.Errorf("node %s: exit code %d after %v, want 0 within 5s", n.Name, code, took)
		}
	}
	harness.Must(t, c.StartAll(ctx))
	harness.Must(t, c.WaitReady(ctx))
	harness.CheckHistories(t, c, ledger)
}
