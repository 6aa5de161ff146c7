package workflows_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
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
