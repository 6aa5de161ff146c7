package sdk_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/base/timing"
)

func TestAPythonWorkerWarnsOnlyOfACrashedNode(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	harness.SkipUnless(t, "Python", "python3", "-c", "import ssl")
	workerWarnsOnlyOfACrash(t, "python3", filepath.Join(harness.PythonSDK(t), "tests", "bench.py"), "PYTHONPATH="+harness.PythonSDK(t))
}

func warnsOnlyOfACrash(t *testing.T, sdk harness.TypeScriptSDK) {
	workerWarnsOnlyOfACrash(t, "node", filepath.Join(string(sdk), "dist", "test", "bench.js"))
}

// workerWarnsOnlyOfACrash restarts the node of a worker, and then kills the worker's next node.
func workerWarnsOnlyOfACrash(t *testing.T, program, script string, env ...string) {
	c, ctx := harness.Start(t, 3, harness.PatientRaft...), harness.Within(t, 3*time.Minute)
	log := filepath.Join(t.TempDir(), "worker.log")
	worker := cluster.NewProcess("worker", log, program, append(env, "EDRI_URL="+strings.Join(c.URLs(), ",")), script, "work")
	harness.Must(t, worker.Start())
	defer func() { t.Logf("the worker has ended: %v\n%s", worker.Kill(), harness.Tail(log)) }()
	host := func() *cluster.Node {
		for {
			for _, n := range c.Nodes() {
				if n.Running() && harness.MetricOf(t, ctx, n, "edri_host_workers", "") > 0 {
					return n
				}
			}
			harness.Must(t, timing.Sleep(ctx, 100*time.Millisecond))
		}
	}

	harness.Restart(t, ctx, host())
	harness.Must(t, host().Kill())
	host()
	for pattern, want := range map[string]bool{`connect\w+ again`: true, `again.* is stopping`: false, `again.*\n +at `: false} {
		if got := regexp.MustCompile(pattern).Match(harness.Tail(log)); got != want {
			t.Errorf("the worker's log matches %#q: got %t, want %t", pattern, got, want)
		}
	}
}
