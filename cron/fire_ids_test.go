package cron

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/router"
)

// causeRuns starts no runs, and keeps their causes.
type causeRuns struct {
	slowRuns
	causes []string
}

func (r *causeRuns) StartIn(_ *core.Tx, body []byte, _ string, _ int64) (uint64, event.Position, error) {
	var start edriv1.StartRun
	err := proto.Unmarshal(body, &start)
	r.causes = append(r.causes, start.Cause)
	return 0, 0, err
}

// threeFires returns the ids of the events, the calls of the requests or the causes of the runs, of a scheduled
// fire, a trigger and a backfill. restored is the number of the epoch; 0: the first.
func threeFires(t *testing.T, site, restored byte, level uint32, action *edriv1.ScheduleAction) (list []string) {
	synctest.Test(t, func(t *testing.T) {
		s := openShopIn(t, t.TempDir(), func() int64 { return time.Now().UnixNano() }, event.Epoch{site}, level)
		defer func() { _ = s.Core.Close() }()
		if restored != 0 {
			s.Epoch[15] = restored
			if _, _, err := s.Core.BeginLineage(core.Lineage{Epoch: s.Epoch, Self: core.Member{ServerID: "n1"}}); err != nil {
				t.Fatal(err)
			}
		}
		runs, spec := new(causeRuns), every(10*time.Second)
		s.scheduler.Runs, spec.Action = runs, action
		if action.GetRequest() != nil {
			spec.Overlap = edriv1.ScheduleSpec_ALLOW // nobody answers
		}
		s.run(func() {
			s.Must(create("a", spec))
			time.Sleep(11 * time.Second)
			s.Must(trigger("a"))
			s.Must(backfill("a", time.Now().Add(-2*time.Second), time.Now()))
			time.Sleep(time.Second)
		})
		list = runs.causes
		v := s.View()
		defer v.Close()
		for p := event.Position(1); p <= v.Mark.Last; p++ {
			r, _ := v.Journal().Get(p)
			if request, known, _ := router.RequestOf(v, p); known {
				list = append(list, request.Call.String())
			} else if h, _ := event.ScanHeader(r.Event); string(h.Type) == "tick" {
				list = append(list, string(h.ID))
			}
		}
	})
	if len(list) != 3 {
		t.Fatalf("got the fires %q, want three", list)
	}
	return list
}

func TestOnlyAScheduledFireKeepsItsIDAcrossARestore(t *testing.T) {
	start := &edriv1.ScheduleAction{Action: &edriv1.ScheduleAction_Start{Start: &edriv1.StartRun{Type: "bill"}}}
	for _, action := range []*edriv1.ScheduleAction{appendTo("ticks"), ask("ticks", time.Millisecond), start} {
		first := threeFires(t, 1, 0, feature.EventIDs, action)
		all := slices.Concat(first, threeFires(t, 2, 0, feature.EventIDs, action))
		for epoch := range byte(2) {
			again := threeFires(t, 1, 1+epoch, feature.EventIDs, action)
			if again[0] != first[0] {
				t.Errorf("after a restore: got %s, want %s", again[0], first[0])
			}
			all = append(all, again[1:]...)
		}
		if len(slices.Compact(slices.Sorted(slices.Values(all)))) != len(all) {
			t.Errorf("different fires share an id: %q", all)
		}
	}
}

func TestAFireWithOtherDataHasAnotherID(t *testing.T) {
	other := appendTo("ticks")
	other.GetAppend().Event.Data = &edriv1.CloudEvent_TextData{TextData: "1"}
	if id := threeFires(t, 1, 0, feature.EventIDs, appendTo("ticks"))[0]; id == threeFires(t, 1, 1, feature.EventIDs, other)[0] {
		t.Errorf("both have the id %s", id)
	}
}

func TestFiresAreCountedBelowTheLevel(t *testing.T) {
	got := threeFires(t, 1, 0, feature.Traces, appendTo("ticks"))
	want := []string{"1/scheduled/2000-01-01T00:00:10Z", "1/trigger/2/2000-01-01T00:00:11Z", "1/backfill/3/2000-01-01T00:00:10Z"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheRequestOfAFireTakesNoLateResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openShopIn(t, t.TempDir(), func() int64 { return time.Now().UnixNano() }, event.Epoch{1}, feature.Calls)
		defer func() { _ = s.Core.Close() }()
		spec := every(24 * time.Hour)
		spec.Action = ask("ticks", time.Second)
		s.run(func() {
			s.Must(create("a", spec))
			request := s.Must(trigger("a")).GetScheduleFired().GetPosition()
			time.Sleep(2 * time.Second)
			if got := s.Must(respond(event.Position(request))).GetResponded(); got.GetCode() != string(event.CodeDeadlineExceeded) {
				t.Errorf("the late response: %v", got)
			}
		})
	})
}
