package api

import (
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/reading"
)

func TestAReadIsWarnedOnceOfEachPurgeAheadOfIt(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	f.fill(100)
	s, err := reading.NewScan(f.node, &edriv1.ReadRequest{StreamPrefix: "s"}, false)
	if err != nil {
		t.Fatal(err)
	}
	s.Most = 10
	for i, step := range []struct {
		before event.Revision
		warned bool
	}{{0, false}, {11, false}, {60, true}, {0, false}, {70, true}} {
		if step.before != 0 {
			if err := f.client.PurgeStream(testContext(t), "s", step.before); err != nil {
				t.Fatal(err)
			}
		}
		_, _, err := s.Batch(func(*log.Record) (int, error) { return 0, nil })
		warning := wire.ResponseWarning(s.AppendProgress(nil))
		if err != nil || (warning != "") != step.warned {
			t.Errorf("batch %d: got the warning %q and %v", i, warning, err)
		}
	}
}

func TestAReadIsDeniedAfterARevocationBetweenItsBatches(t *testing.T) {
	t.Parallel()
	f, rights := guarded(t)
	f.fill(100)
	rights.mayRead("ann", "s*")
	service := &backend.Service{Config: backend.Config{Node: f.node}}
	request := &edriv1.ReadRequest{StreamPrefix: "s", Consistency: edriv1.Consistency_CONSISTENCY_STALE}
	s, err := reading.BeginScan(testContext(t), service, auth.Caller{Principal: "ann", Rights: rights}, request, false)
	if err != nil {
		t.Fatal(err)
	}
	s.Most = 10
	skip := func(*log.Record) (int, error) { return 0, nil }
	if _, _, err := s.Batch(skip); err != nil {
		t.Fatal(err)
	}
	rights.mayRead("ann", "other")
	if _, _, err := s.Batch(skip); event.CodeOf(err) != event.CodeDenied {
		t.Errorf("the batch after the revocation gives %v", err)
	}
}

func TestAReverseReadIsWarnedWhenItReachesPurgedEvents(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	f.fill(100)
	for _, step := range []struct {
		before   event.Revision
		limit    uint64
		warnings int
	}{{0, 0, 0}, {61, 0, 1}, {0, 1, 0}, {0, 40, 0}, {0, 41, 1}, {101, 1, 1}} {
		if step.before != 0 {
			if err := f.client.PurgeStream(testContext(t), "s", step.before); err != nil {
				t.Fatal(err)
			}
		}
		r := f.client.OpenRead(testContext(t), client.Query{Stream: "s", Reverse: true, Limit: step.limit})
		warnings := 0
		r.OnWarning(func(string) { warnings++ })
		for r.Next() {
		}
		if r.Err() != nil || warnings != step.warnings {
			t.Errorf("%+v: got %d warnings and %v", step, warnings, r.Err())
		}
	}
	for _, media := range []string{"application/cloudevents-batch+json", "application/x-ndjson"} {
		response, _ := f.do("GET", "/v1/events?stream=s&reverse=true", map[string]string{"Accept": media}, "")
		if response.Header.Get("Edri-Warning")+response.Trailer.Get("Edri-Warning") == "" {
			t.Errorf("%s: got %s without a warning", media, response.Status)
		}
	}
}

func TestAReadWithBoundsIsWarnedOfPurgedEvents(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	f.fill(100)
	if err := f.client.PurgeStream(testContext(t), "s", 61); err != nil {
		t.Fatal(err)
	}
	early := time.Unix(1, 0)
	for _, test := range []struct {
		query    client.Query
		warnings int
	}{
		{client.Query{StreamPrefix: "s", Since: early}, 1},
		{client.Query{Type: "test.event", Since: early}, 1},
		{client.Query{Type: "test.event", Since: early, Reverse: true}, 1},
		{client.Query{Type: "test.event", From: 50, Reverse: true}, 1},
		{client.Query{Stream: "s", To: 80, Reverse: true}, 1},
		{client.Query{Stream: "s", To: 80, Reverse: true, Limit: 5}, 0},
		{client.Query{StreamPrefix: "s", From: 61, Reverse: true}, 0},
		{client.Query{StreamPrefix: "other", Since: early}, 0},
		{client.Query{StreamPrefix: "s"}, 0},
	} {
		r := f.client.OpenRead(testContext(t), test.query)
		warnings := 0
		r.OnWarning(func(string) { warnings++ })
		for r.Next() {
		}
		if r.Err() != nil || warnings != test.warnings {
			t.Errorf("%+v: got %d warnings and %v", test, warnings, r.Err())
		}
	}
}

// A caller that wants only the newest events lacks nothing.
func TestAReverseReadThatStopsEarlyIsNotWarned(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	f.fill(3)
	if err := f.client.PurgeStream(testContext(t), "s", 3); err != nil {
		t.Fatal(err)
	}
	r := f.client.OpenRead(testContext(t), client.Query{Stream: "s", Reverse: true})
	defer r.Close()
	r.OnWarning(func(warning string) { t.Errorf("got the warning %q", warning) })
	if !r.Next() {
		t.Errorf("got no event and %v", r.Err())
	}
}
