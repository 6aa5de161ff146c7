package integration

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/base/timing"
)

func TestAPythonWorkerWarnsOnlyOfACrashedNode(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	skipUnless(t, "Python", "python3", "-c", "import ssl")
	workerWarnsOnlyOfACrash(t, "python3", filepath.Join(pythonSDK(t), "tests", "bench.py"), "PYTHONPATH="+pythonSDK(t))
}

func (sdk typeScriptSDK) warnsOnlyOfACrash(t *testing.T) {
	workerWarnsOnlyOfACrash(t, "node", filepath.Join(string(sdk), "dist", "test", "bench.js"))
}

// workerWarnsOnlyOfACrash restarts the node of a worker, and then kills the worker's next node.
func workerWarnsOnlyOfACrash(t *testing.T, program, script string, env ...string) {
	c, ctx := start(t, 3, patientRaft...), within(t, 3*time.Minute)
	log := filepath.Join(t.TempDir(), "worker.log")
	worker := cluster.NewProcess("worker", log, program, append(env, "EDRI_URL="+strings.Join(c.URLs(), ",")), script, "work")
	must(t, worker.Start())
	defer func() { t.Logf("the worker has ended: %v\n%s", worker.Kill(), tail(log)) }()
	host := func() *cluster.Node {
		for {
			for _, n := range c.Nodes() {
				if n.Running() && metricOf(t, ctx, n, "edri_host_workers", "") > 0 {
					return n
				}
			}
			must(t, timing.Sleep(ctx, 100*time.Millisecond))
		}
	}

	restart(t, ctx, host())
	must(t, host().Kill())
	host()
	for pattern, want := range map[string]bool{`connect\w+ again`: true, `again.* is stopping`: false, `again.*\n +at `: false} {
		if got := regexp.MustCompile(pattern).Match(tail(log)); got != want {
			t.Errorf("the worker's log matches %#q: got %t, want %t", pattern, got, want)
		}
	}
}
