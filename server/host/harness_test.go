package host_test

import (
	"context"
	"encoding/json"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/server/host"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// harness is a host and a cluster in memory, in virtual time.
type harness struct {
	*workflowstest.Cluster
	t     *testing.T
	host  *host.Host
	conns sync.WaitGroup
	rules uint32 // the replay rules of the runs that later connections get; 0: the newest

	mu     sync.Mutex
	blocks []string // reasons and details
}

func inMemory(t *testing.T, test func(t *testing.T, h *harness)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := &harness{Cluster: workflowstest.NewCluster(), t: t, host: host.New(slog.New(slog.NewTextHandler(t.Output(), nil)))}
		h.OnAdvance(func(a *run.Advance) (fate workflowstest.Fate) {
			if h.mu.Lock(); a.Block != nil {
				h.blocks = append(h.blocks, a.Block.Reason+" "+string(a.Block.Details))
			}
			h.mu.Unlock()
			return fate
		})
		t.Cleanup(h.conns.Wait)
		test(t, h)
	})
}

// dial connects an SDK that has not said hello. Its host stops when ctx ends.
func (h *harness) dial(ctx context.Context, sc script) *sdk {
	near, far := net.Pipe()
	cluster := workflows.Cluster(h.Cluster)
	if h.rules != 0 {
		cluster = withRules{Cluster: h.Cluster, rules: h.rules}
	}
	h.conns.Go(func() { _ = h.host.Serve(ctx, far, cluster) })
	return newSDK(h.t, near, sc)
}

// connect returns an SDK that works.
func (h *harness) connect(sc script) *sdk {
	h.t.Helper()
	s := h.dial(h.t.Context(), sc).greet()
	s.next("hello")
	synctest.Wait()
	return s
}

func (h *harness) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

// start starts a run of the workflow w.
func (h *harness) start(id, input string) {
	h.t.Helper()
	_, err := h.Start(workflows.Start{ID: id, Type: "w", Input: []byte(input)})
	h.must(err)
}

// returns waits for a run, and checks its result.
func (h *harness) returns(id, want string) {
	h.t.Helper()
	if got := h.outcome(id); string(got.Result) != want {
		h.t.Fatalf("run %s: got %s %.500s %v, want %s", id, got.Status, got.Result, got.Err, want)
	}
}

func (h *harness) outcome(id string) workflows.RunOutcome {
	h.t.Helper()
	ctx, cancel := context.WithTimeout(h.t.Context(), 2*patience)
	defer cancel()
	got, err := h.WaitRun(ctx, workflows.RunID{ID: id})
	if err != nil {
		h.t.Fatalf("run %s: %v; its history: %.1000s; paused by %s", id, err, h.kinds(id), h.paused())
	}
	return got
}

// kinds returns the kinds of a run's history, without the notes about calls.
func (h *harness) kinds(id string) string {
	var kinds []string
	for _, e := range h.Stream(workflows.HistoryStream(id)) {
		if kind := strings.TrimPrefix(e.Type, workflows.HistoryPrefix); kind != workflows.KindCalled && kind != workflows.KindIDsRecorded {
			kinds = append(kinds, kind)
		}
	}
	return strings.Join(kinds, " ")
}

// paused returns why runs were paused so far.
func (h *harness) paused() string {
	synctest.Wait()
	h.mu.Lock()
	defer h.mu.Unlock()
	return strings.Join(h.blocks, "\n")
}

func (h *harness) signal(id, name, input string) {
	h.t.Helper()
	h.must(h.Signal(id, name, json.RawMessage(input)))
	synctest.Wait()
}

func contains(t *testing.T, got string, want ...string) {
	t.Helper()
	for _, part := range want {
		if !strings.Contains(got, part) {
			t.Errorf("got %.1000q, want %q in it", got, part)
		}
	}
}

func equal[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

// echo is a step that returns its input.
func echo(b body) string {
	if b.Input == nil {
		return `"value":null`
	}
	return `"value":` + string(b.Input)
}
