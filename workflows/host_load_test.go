package workflows_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// tapped is a cluster between whose leader and workers a test listens and speaks.
type tapped struct {
	*workflowstest.Cluster
	mu       sync.Mutex
	says     chan run.Message // to the worker
	loads    []run.Load
	released []uint64
}

type tap struct {
	run.Session
	c        *tapped
	received chan []run.Message
	ended    chan error
}

func (c *tapped) Work(ctx context.Context, w run.Worker) (run.Session, error) {
	s, err := c.Cluster.Work(ctx, w)
	if err != nil {
		return nil, err
	}
	t := &tap{Session: s, c: c, received: make(chan []run.Message), ended: make(chan error, 1)}
	go func() {
		for {
			messages, err := s.Receive()
			if err != nil {
				t.ended <- err
				return
			}
			t.received <- messages
		}
	}()
	return t, nil
}

func (t *tap) Receive() ([]run.Message, error) {
	select {
	case m := <-t.c.says:
		return []run.Message{m}, nil
	case messages := <-t.received:
		return messages, nil
	case err := <-t.ended:
		return nil, err
	}
}

func (t *tap) Send(r run.Reply) {
	t.c.mu.Lock()
	if r.Load != nil {
		t.c.loads = append(t.c.loads, *r.Load)
	}
	if r.Release != nil {
		t.c.released = append(t.c.released, r.Release.Number)
	}
	t.c.mu.Unlock()
	t.Session.Send(r)
}

// since returns the loads that the worker has told, and the runs that it has released, since it
// was asked last.
func (c *tapped) since() (loads, released string) {
	synctest.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	slices.Sort(c.released)
	loads, released = fmt.Sprint(c.loads), fmt.Sprint(c.released)
	c.loads, c.released = nil, nil
	return loads, released
}

// A worker with one slot tells how busy it is where the leader would take it for another, and
// gives back runs whose steps wait for the slot.
func TestWorkerTellsAndGivesBackWhatWaitsForASlot(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		gates := map[string]chan struct{}{"long": make(chan struct{})}
		calls := map[string]int{}
		work := func(_ context.Context, id string) (string, error) {
			calls[id]++ // one at a time
			if gate := gates[id]; gate != nil {
				<-gate
			}
			return id, nil
		}
		again, once := workflows.NewStep("again", work), workflows.NewStep("once", work, workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})
		flow := workflows.Define("work", 1, func(ctx workflows.Context, id string) (string, error) {
			switch id {
			case "listens":
				return workflows.Signals[string](ctx, "s").Receive(ctx)
			case "once":
				return once.Do(ctx, id)
			case "two":
				if err := workflows.All(ctx, again.Start(ctx, id), again.Start(ctx, id)); err != nil {
					return "", err
				}
				return id, nil
			}
			return again.Do(ctx, id)
		})
		c := &tapped{Cluster: workflowstest.NewCluster(), says: make(chan run.Message)}
		runner, err := workflows.NewRunner(workflows.Config{Steps: 1}, flow)
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- runner.Run(ctx, c) }()
		synctest.Wait()
		numbers := map[string]uint64{}
		start := func(id, want string) {
			t.Helper()
			if _, err := c.Start(workflows.Start{ID: id, Type: "work", Input: fmt.Appendf(nil, "%q", id)}); err != nil {
				t.Fatal(err)
			}
			look, err := c.Look(id)
			if err != nil {
				t.Fatal(err)
			}
			numbers[id] = look.Number
			if loads, _ := c.since(); loads != want {
				t.Errorf("by run %q it tells %s, want %s", id, loads, want)
			}
		}
		if loads, _ := c.since(); loads != "[{1 0 0}]" {
			t.Errorf("when it connects, it tells %s", loads)
		}
		start("listens", "[{1 0 1}]") // needs no step
		start("long", "[]")           // has the slot
		start("short", "[]")          // waits for it
		start("two", "[{1 4 4}]")     // so do both steps of this one
		start("once", "[]")

		released := func(when string, ids ...string) {
			t.Helper()
			want := []uint64{}
			for _, id := range ids {
				want = append(want, numbers[id])
			}
			if _, got := c.since(); got != fmt.Sprint(want) {
				t.Errorf("%s it releases %s, want %v", when, got, want)
			}
		}
		ask := func(most int, version uint32) {
			c.says <- run.Message{GiveBack: &run.GiveBack{Most: most, Workflows: []workflows.Workflow{{Type: "work", Version: version}}}}
		}
		ask(9, 2)
		released("asked for others")
		ask(1, 1)
		released("asked for one", "short") // and has it again, as the only worker
		ask(9, 1)
		released("asked for all", "short", "two") // of once it is recorded that it has begun
		c.Drain("short")
		c.Drain("once")
		released("when they are paused", "short")

		close(gates["long"])
		if err := c.Signal("listens", "s", "listens"); err != nil {
			t.Fatal(err)
		}
		for id, want := range map[string]int{"long": 1, "short": 1, "two": 2, "once": 1, "listens": 0} {
			within, cancel := context.WithTimeout(ctx, time.Hour)
			r, err := c.Wait(within, id)
			cancel()
			synctest.Wait() // for the steps of the other runs, which write calls
			if err != nil || r.Status != workflows.Completed || calls[id] != want {
				t.Errorf("run %s is %s, %v, %v; its steps were called %d times, want %d", id, r.Status, r.Err, err, calls[id], want)
			}
		}
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}
