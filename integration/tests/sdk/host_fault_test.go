package sdk_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/tap"
	"github.com/edri-io/edri/workflows"
)

// hostFault is what happens to which process, at a message between a worker and its host.
type hostFault struct {
	victim  string // worker, host or leader
	freezes bool   // else it is killed
	// quick is the beginning of the one message at which the fault happens outside a soak.
	quick string
}

var hostFaults = []hostFault{
	{"worker", false, `{"result"`}, {"worker", true, `{"step"`},
	{"host", true, `{"result"`}, {"host", false, `{"result"`},
	{"leader", false, `{"step"`}, {"leader", true, `{"result"`},
}

// surviveFaults runs the suite's workflow once beside three nodes, while worker, host or leader is
// killed or frozen. A soak has each fault at each message. Otherwise two SDKs share the faults: half is 0 or 1.
// The workflow has a step that runs at most once, and then an ordinary step. Each has an effect.
func surviveFaults(t *testing.T, half int, env []string, program ...string) {
	t.Helper()
	r := newFaultRig(t, env, program)
	for i, f := range hostFaults {
		if harness.Soak() || i%2 == half {
			t.Run(f.name(), func(t *testing.T) { r.with(t).playAll(f) })
		}
	}
}

func (f hostFault) name() string {
	if f.freezes {
		return f.victim + "-frozen"
	}
	return f.victim + "-killed"
}

// with returns the same rig for a subtest.
func (r faultRig) with(t *testing.T) *faultRig {
	r.t = t
	return &r
}

// playAll plays a fault at its one message, or in a soak at each.
func (r *faultRig) playAll(f hostFault) {
	var ids []string
	for at, more := 1, true; more; at++ {
		ids = append(ids, fmt.Sprintf("%s-%d", f.name(), at))
		seen := 0
		happened := r.play(ids[at-1], f, func(m tap.Message) bool {
			seen++
			return harness.Soak() && seen == at || !harness.Soak() && strings.HasPrefix(m.Line, f.quick)
		})
		if !happened && at == 1 {
			r.t.Error("the fault's message has not come")
		}
		more = happened && harness.Soak()
	}
	for _, id := range ids { // only now, when the processes that were frozen have had time to act
		r.check(id)
	}
}

type faultRig struct {
	t       *testing.T
	cluster *cluster.Cluster
	client  *client.Client
	proxies map[*cluster.Node]*tap.Proxy
	dir     string
	env     []string
	program []string
}

func newFaultRig(t *testing.T, env, program []string) *faultRig {
	r := &faultRig{t: t, cluster: harness.Start(t, 3), proxies: map[*cluster.Node]*tap.Proxy{}, dir: t.TempDir(), program: program}
	r.env = append(env, "EDRI_CONFORM_TRACE="+filepath.Join(r.dir, "trace"))
	var err error
	r.client, err = client.New(client.Config{Servers: r.cluster.URLs()})
	harness.Must(t, err)
	t.Cleanup(func() {
		_ = r.client.Close()
		if t.Failed() {
			t.Logf("end of the workers' log:\n%s", harness.Tail(filepath.Join(r.dir, "workers.log")))
		}
	})
	harness.Must(t, r.client.Define(harness.Within(t, time.Minute), workflows.Definition{Name: "once", Version: 1}))
	for _, n := range r.cluster.Nodes() {
		p, err := tap.Listen()
		harness.Must(t, err)
		p.Open(n.API)
		r.proxies[n] = p
		t.Cleanup(func() { _ = p.Close() })
	}
	return r
}

// startWorker starts the program, which reaches the nodes through their proxies.
func (r *faultRig) startWorker() *cluster.Process {
	var urls []string
	for _, p := range r.proxies {
		urls = append(urls, "http://"+p.Address())
	}
	env := slices.Concat(r.env, []string{"EDRI_URL=" + strings.Join(urls, ",")})
	w := cluster.NewProcess("worker", filepath.Join(r.dir, "workers.log"), r.program[0], env, r.program[1:]...)
	harness.Must(r.t, w.Start())
	r.t.Cleanup(func() {
		if w.Running() {
			_ = w.Kill()
		}
	})
	return w
}

// play has a new worker do one run, with a fault at the first message that isAt chooses. Then it mends
// the cluster. It reports whether the fault happened.
func (r *faultRig) play(id string, f hostFault, isAt func(tap.Message) bool) bool {
	t, ctx := r.t, harness.Within(r.t, 2*time.Minute)
	leader, err := r.cluster.Leader(ctx)
	harness.Must(t, err)
	_, _, err = r.client.StartRun(ctx, workflows.Start{ID: id, Type: "once"})
	harness.Must(t, err)
	var mu sync.Mutex // of the next three
	var worker, victim *cluster.Process
	armed, struck := true, make(chan struct{})
	mu.Lock()
	for n, p := range r.proxies {
		p.Watch(func(m tap.Message) bool {
			mu.Lock()
			defer mu.Unlock()
			if !armed || !isAt(m) {
				return true
			}
			armed, victim = false, map[string]*cluster.Process{"worker": worker, "host": n.Process, "leader": leader.Process}[f.victim]
			strike := victim.Kill
			if f.freezes {
				strike = victim.Pause
			}
			if err := strike(); err != nil {
				t.Error(err)
			}
			close(struck)
			return true
		})
	}
	worker = r.startWorker()
	mu.Unlock()

	workers := []*cluster.Process{worker}
	ended := make(chan error, 1)
	go func() { ended <- r.awaitEnd(ctx, id) }()
	select {
	case <-struck:
		if f.victim == "worker" {
			workers = append(workers, r.startWorker())
		}
		err = <-ended
	case err = <-ended:
	}
	mu.Lock()
	armed = false
	mu.Unlock()
	if err != nil {
		t.Fatalf("run %s: %v", id, err)
	}
	r.mend(ctx, victim, workers)
	return victim != nil
}

// awaitEnd asks again and again, since a call to a frozen node does not return.
func (r *faultRig) awaitEnd(ctx context.Context, id string) (err error) {
	for ctx.Err() == nil {
		brief, cancel := context.WithTimeout(ctx, 3*time.Second)
		_, err = r.client.WaitRun(brief, client.RunID{ID: id})
		if cancel(); event.CodeOf(err) != event.CodeDeadlineExceeded && event.CodeOf(err) != event.CodeUnavailable {
			break
		}
	}
	return err
}

// mend brings the victim back, which may be nil, and stops the workers gracefully.
func (r *faultRig) mend(ctx context.Context, victim *cluster.Process, workers []*cluster.Process) {
	if victim != nil && victim.Paused() {
		harness.Must(r.t, victim.Resume())
	}
	harness.Must(r.t, r.cluster.StartAll(ctx))
	harness.Must(r.t, r.cluster.WaitReady(ctx))
	for _, w := range workers {
		if w.Running() {
			_, err := w.Terminate(ctx)
			harness.Must(r.t, err)
		} else if w != victim {
			r.t.Errorf("a worker has ended by itself")
		}
	}
}

// check compares a run's result with its effects, and with the attempts that began.
func (r *faultRig) check(id string) {
	t, ctx := r.t, harness.Within(r.t, time.Minute)
	o, err := r.client.WaitRun(ctx, client.RunID{ID: id})
	harness.Must(t, err)
	var ledger string
	for e, err := range r.client.Read(ctx, client.Query{Stream: "ledger/" + id, Consistency: client.Linearizable}) {
		harness.Must(t, err)
		ledger += string(e.Data)
	}
	trace, err := os.ReadFile(filepath.Join(r.dir, "trace"))
	harness.Must(t, err)
	began := len(regexp.MustCompile(`(?m)^`+regexp.QuoteMeta(id)+`/\S+ once `).FindAll(trace, -1))
	got := fmt.Sprintf("result %s, effects %s, %d begun", o.Result, ledger, began)
	t.Logf("%s: %s", id, got)
	if !slices.Contains([]string{
		`result "paid", effects "paid""after", 1 begun`,
		`result "edri.outcome_unknown", effects "after", 0 begun`,
		`result "edri.outcome_unknown", effects "after", 1 begun`,
	}, got) {
		t.Errorf("run %s is %s: %s", id, o.Status, got)
	}
}
