package harness

import (
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/ledger"
	"github.com/edri-io/edri/integration/workload"
)

// StartLoad starts writers whose every act is in the ledger that is returned.
func StartLoad(t *testing.T, c *cluster.Cluster, writers int) (*workload.Writers, *ledger.Ledger) {
	t.Helper()
	return StartLoadAtPace(t, c, writers, 0)
}

// StartLoadAtPace is load with this much time at least between two events of a writer.
func StartLoadAtPace(t *testing.T, c *cluster.Cluster, writers int, pace time.Duration) (*workload.Writers, *ledger.Ledger) {
	t.Helper()
	l := ledger.New()
	w, err := workload.Start(t.Context(), workload.Config{Servers: c.URLs(), Writers: writers, Pace: pace, Ledger: l})
	if err != nil {
		t.Fatal(err)
	}
	return w, l
}

// StopLoad ends the writers, who must have been refused nothing.
func StopLoad(t *testing.T, w *workload.Writers) workload.Stopped {
	t.Helper()
	done, err := w.Stop()
	if err != nil {
		t.Fatal(err)
	}
	if len(done.Refused) > 0 {
		t.Errorf("%d appends were refused, the first: %v", len(done.Refused), done.Refused[0])
	}
	if done.Acknowledged == 0 {
		t.Error("nothing was acknowledged")
	}
	return done
}

// CheckHistories holds the histories of all nodes to the ledger.
func CheckHistories(t *testing.T, c *cluster.Cluster, l *ledger.Ledger) {
	t.Helper()
	histories, err := workload.Histories(Within(t, time.Minute), c.Nodes())
	if err != nil {
		t.Fatal(err)
	}
	if report := l.Check(histories...); !report.OK() {
		t.Errorf("the histories do not hold:\n%s", report)
	} else {
		t.Logf("%d sent, %d acknowledged, %d stored", report.Sent, report.Acknowledged, report.Nodes[0].Stored)
	}
}
