package nodes_test

import (
	"bytes"
	"context"
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/workload"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/fault/trace"
)

const (
	exitStall = 13
	// stalledWrites is within which time clients write again after the leader's
	// disk stalled. The limit of a write, 3 s, and an election take 4 s; who waits at
	// the connections of the old leader until they are given up takes 14 s.
	stalledWrites = 5 * time.Second
)

// A disk that neither works nor fails is the worst for a leader: its heartbeats go
// on, so that nobody stands for election. It must end itself, be followed by
// another, and neither lose nor double the writes that its clients had under way.
func TestLeaderEndsWhenItsDiskStalls(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skipf("system calls are delayed on Linux, this is %s", runtime.GOOS)
	}
	if err := trace.Available(); err != nil {
		t.Skipf("needs a working strace (%v): apt-get install strace", err)
	}
	rounds := 1
	if harness.Soak() {
		rounds = 20
	}
	underLoad(t, time.Duration(rounds)*time.Minute, func(ctx context.Context, c *cluster.Cluster, w *workload.Writers) {
		for range rounds {
			// The log alone, and all that a node writes.
			for _, files := range []string{"*.wal", ""} {
				harness.Must(t, w.WaitFor(ctx, 200))
				stallLeader(t, ctx, c, w, files)
			}
		}
	})
}

func stallLeader(t *testing.T, ctx context.Context, c *cluster.Cluster, w *workload.Writers, files string) {
	t.Helper()
	victim := harness.Leader(t, c)
	before := len(harness.LogOf(t, victim))
	resume := injectCalls(ctx, t, victim, files, "fsync,fdatasync", "delay_enter=600s")
	waited, err := w.First(ctx)
	harness.Must(t, err)
	harness.AtMost(t, fmt.Sprintf("first acknowledgement after %q of %s stalled", files, victim.Name), waited, stalledWrites)
	harness.Must(t, w.WaitFor(ctx, 200)) // the others go on
	if said := harness.LogOf(t, victim)[before:]; !bytes.Contains(said, []byte("raft log write is stalled")) {
		t.Errorf("%s does not say why it ends:\n%s", victim.Name, said)
	}
	// The process cannot be gone before the call that hangs returns; until then its
	// sockets are open.
	resume()
	if code, err := victim.WaitExit(ctx); err != nil || code != exitStall {
		t.Errorf("the stalled leader ended with exit code %d, %v; want %d", code, err, exitStall)
	}
	harness.Must(t, victim.Start())
	harness.Must(t, victim.WaitReady(ctx))
}
