package workflows_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// A wait for a value that no event has would last for ever. The code is told.
func TestWaitsForWhatNoEventHasAreRefused(t *testing.T) {
	exact := func(name string) *event.Filter { return &event.Filter{Exact: map[string]string{name: "x"}} }
	for name, match := range map[string]workflows.Match{
		"data as a value":           {Type: "t", Values: map[string]string{"data": "x"}},
		"the server's own":          {Type: "t", Values: map[string]string{"edriposition": "7"}},
		"no name of an attribute":   {Type: "t", Values: map[string]string{"Order-ID": "7"}},
		"data in a filter":          {Type: "t", Filter: exact("data")},
		"the server's in a filter":  {Type: "t", Filter: exact("edristream")},
		"the server's deeper in it": {Type: "t", Filter: &event.Filter{Not: exact("edristream")}},
	} {
		t.Run(name, func(t *testing.T) {
			code := workflows.Define("waits", 1, func(ctx workflows.Context, _ int) (int, error) {
				limited, cancel := workflows.WithTimeout(ctx, time.Minute)
				defer cancel()
				_, err := workflows.NextEvent(limited, match).Get(limited)
				return 0, err
			})
			inWorld(t, func(w *world) {
				w.start("waits", "r", 0)
				if r := w.wait("r"); !errors.Is(r.Err, &workflows.Error{Type: workflows.ErrorInvalid}) {
					t.Errorf("it ends with %v", r.Err)
				}
			}, code)
			// A run that waited so before goes on.
			var history []event.Recorded
			add := func(kind, data string) {
				history = append(history, event.Recorded{
					Event:  event.Event{Type: workflows.HistoryPrefix + kind, Data: json.RawMessage(data)},
					Stream: "run/r", Revision: event.Revision(len(history) + 1),
				})
			}
			add(workflows.KindStarted, `{"type":"waits","version":1,"seed":"1"}`)
			add(workflows.KindTimerSet, `{"seq":1,"for":"1m0s"}`)
			add(workflows.KindEventAwaited, `{"seq":2,"type":"t"}`)
			add(workflows.KindTimerFired, `{"seq":1}`)
			add(workflows.KindEventDropped, `{"seq":2}`)
			if err := workflows.Check(code, history); err != nil {
				t.Errorf("a history of before: %v", err)
			}
		})
	}
}

func TestWaitsForValuesThatEventsHave(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start("waits", "r", 0)
		synctest.Wait()
		w.Append("s", event.Event{ID: "1", Source: "/s", Type: "t", Subject: "x", Data: []byte(`{"a":{"b":1}}`)})
		completed[int](w, "r")
	}, workflows.Define("waits", 1, func(ctx workflows.Context, _ int) (int, error) {
		_, err := workflows.NextEvent(ctx, workflows.Match{
			Type: "t", Values: map[string]string{"stream": "s", "source": "/s", "subject": "x", "/a/b": "1"},
			Filter: &event.Filter{Prefix: map[string]string{"subject": "x"}},
		}).Get(ctx)
		return 0, err
	}))
}

// A filter that is valid and hardly ever selects anything is a line in the worker's log.
func TestWaitsForWhatHardlyAnyEventHasAreLogged(t *testing.T) {
	t.Parallel()
	var said bytes.Buffer
	synctest.Test(t, func(t *testing.T) {
		w := &world{T: t, Cluster: workflowstest.NewCluster(), flows: []workflows.Defined{
			workflows.Define("waits", 1, func(ctx workflows.Context, _ int) (int, error) {
				limited, cancel := workflows.WithTimeout(ctx, time.Minute)
				defer cancel()
				filter := event.Filter{Prefix: map[string]string{"stream": "account/"}}
				_, _ = workflows.NextEvent(limited, workflows.Match{Type: "t", Filter: &filter}).Get(limited) // it times out
				return 0, nil
			}),
		}}
		w.cfg.Logger = slog.New(slog.NewTextHandler(&said, nil))
		w.work()
		w.start("waits", "r", 0)
		completed[int](w, "r")
		w.stop()
	})
	if !strings.Contains(said.String(), `to select streams`) {
		t.Errorf("the log has %s", said.String())
	}
}

// upgraded is a cluster that comes to feature level 2 when its nodes are upgraded.
type upgraded struct {
	*workflowstest.Cluster
	level atomic.Uint32
}

type upgradedSession struct {
	workflows.Session
	level *atomic.Uint32
}

func (c *upgraded) Work(ctx context.Context, w workflows.Worker) (workflows.Session, error) {
	s, err := c.Cluster.Work(ctx, w)
	return upgradedSession{s, &c.level}, err
}

func (s upgradedSession) Receive() ([]workflows.Message, error) {
	messages, err := s.Session.Receive()
	for i := range messages {
		if a := messages[i].Assign; a != nil {
			a.Run.Feature = s.level.Load()
		}
	}
	return messages, err
}

// A worker may be upgraded before the nodes. Operations that these do not know would block the
// run.
func TestARunWaitsForTheUpgradeThatItNeeds(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &upgraded{Cluster: workflowstest.NewCluster()}
		runner, err := workflows.NewRunner(workflows.Config{}, workflows.Define("waits", 1, func(ctx workflows.Context, _ int) (int, error) {
			_, err := workflows.NextEvent(ctx, workflows.Match{Type: "t", After: workflows.Info(ctx).Position}).Get(ctx)
			return 0, err
		}))
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- runner.Run(ctx, c) }()
		synctest.Wait()
		if _, err := c.Start(workflows.Start{ID: "r", Type: "waits"}); err != nil {
			t.Fatal(err)
		}
		c.Append("s", event.Event{ID: "1", Source: "/s", Type: "t"})
		time.Sleep(time.Hour)
		if r, err := c.Look("r"); err != nil || r.Advances != 0 || r.Blocked != nil {
			t.Errorf("before the upgrade: %+v, %v", r, err)
		}
		c.level.Store(2)
		if r, err := c.Wait(ctx, "r"); err != nil || r.Status != workflows.Completed {
			t.Errorf("after it: %+v, %v", r, err)
		}
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}
