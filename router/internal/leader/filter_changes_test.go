package leader

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/router/internal/deliveries"
	"github.com/edri-io/edri/router/internal/rows"
)

var paidOrRefunded = &edriv1.SubscriptionConfig{Filter: `{"any":[{"exact":{"type":"paid"}},{"exact":{"type":"refunded"}}]}`}

// deploy is a stage whose subscription s takes payments and refunds.
type deploy struct{ *stage }

func newDeploy(t *testing.T) deploy {
	t.Helper()
	s := newStage(t)
	s.subscribe("s", paidOrRefunded)
	return deploy{s}
}

// start sends a definition, as a program does.
func (s deploy) start(config *edriv1.SubscriptionConfig) {
	s.Helper()
	op := create("s", config, nil)
	op.GetCreateSubscription().Ensure = true
	s.Must(op)
}

// program joins under a name that all instances share.
func (s deploy) program(instance string, answers ...string) *Member {
	s.Helper()
	m, err := s.router.Join(Join{Subscription: "s", Name: "pod/1", Instance: instance, Answers: answers})
	if err != nil {
		s.Fatalf("join: %v", err)
	}
	return m
}

// wantAlarm checks that the alarm has a text; empty: that there is no alarm.
func (s deploy) wantAlarm(text string) {
	s.Helper()
	s.wait(5 * leaseTick)
	s.pass(checkpointTick)
	s.run()
	if got := s.alarms[filterAlarm+"s"]; !strings.Contains(got, text) || text == "" && got != "" {
		s.Errorf("the alarm is %q, want %q", got, text)
	}
}

func TestAStartThatNarrowsTheFilterOfALiveMemberIsTold(t *testing.T) {
	t.Parallel()
	s := newDeploy(t)
	s.program("new")
	s.start(of("paid"))
	s.program("old").Leave(true)
	s.wantAlarm("")
	s.append("refunded", "other", "refunded")
	s.wantAlarm(`skips 2 events that its earlier filter selected, from position 1 to 3; a program's start changed the filter while member "pod/1"`)

	s.elect()
	s.append("refunded")
	s.wantAlarm("skips 2 events")
	s.program("new")
	s.wantAlarm("skips 3 events")
	s.wantNotices(`"by":"filter" "events":2 "from":"1" "to":"3"`, `"events":1 "from":"5" "to":"5"`)

	s.start(paidOrRefunded)
	s.append("refunded")
	s.wantAlarm("skips 3 events that its earlier filter selected, from position 1 to 5; to end")
	s.start(of("paid"))
	s.append("refunded")
	s.wantAlarm("skips 5 events") // two old filters select the last two
	s.Must(update("s", of("paid")))
	s.append("refunded")
	s.wantAlarm("")
}

func TestARollbackTakesEffectAndEndsTheCount(t *testing.T) {
	t.Parallel()
	s := newDeploy(t)
	newer := s.program("new")
	s.start(of("paid"))
	s.program("old") // before the dispatcher knows the change
	s.wantAlarm("")
	newer.Leave(true)
	m := s.join("s", "m", 9)
	s.append("refunded", "paid")
	s.wantAlarm("")
	m.gets("2")
	s.wantNotices()
}

func TestAMemberThatWasAwayAtTheStartIsKnownByItsTypes(t *testing.T) {
	t.Parallel()
	s := newDeploy(t)
	s.start(of("paid"))
	s.program("old", "paid")
	s.append("refunded")
	s.wantAlarm("")
	s.program("new", "paid", "refunded")
	s.wantAlarm("skips 1 event ")
}

func TestAProgramThatFetchesWantsItsFilterForAnHour(t *testing.T) {
	t.Parallel()
	s := newDeploy(t)
	if _, err := s.router.beginFetch(Fetch{Subscription: "s", Limit: 1}); err != nil {
		t.Fatal(err)
	}
	s.start(of("paid"))
	s.append("refunded")
	s.wantAlarm("while a member was running")
	s.pass(wantedFor)
	s.append("refunded")
	s.wantAlarm("skips 1 event ")
}

func TestAProgramThatIsBetweenTwoFetchesStillWantsItsFilter(t *testing.T) {
	t.Parallel()
	s := newDeploy(t)
	fetch := func() *Member {
		m, err := s.router.beginFetch(Fetch{Subscription: "s", Limit: 1})
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	if _, err := fetch().endFetch(nil); err != nil {
		t.Fatal(err)
	}
	s.start(of("paid"))
	s.append("refunded")
	s.wantAlarm("")
	fetch()
	s.wantAlarm("skips 1 event ")
}

func TestEachKindOfFilterTellsHowManyWaitingEventsItDrops(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		config *edriv1.SubscriptionConfig
		events string
	}{
		"types":  {of("paid"), "2"},
		"where":  {&edriv1.SubscriptionConfig{Filter: paidOrRefunded.Filter, Where: `type = "refunded"`}, "1"},
		"stream": {&edriv1.SubscriptionConfig{Filter: paidOrRefunded.Filter, Stream: "x"}, "3"},
		"prefix": {&edriv1.SubscriptionConfig{Filter: paidOrRefunded.Filter, StreamPrefix: "x"}, "3"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newDeploy(t)
			m := s.join("s", "m", 1)
			s.append("refunded", "refunded", "paid", "other", "refunded")
			s.run()
			m.gets("1")
			s.Must(update("s", c.config))
			s.append("refunded", "paid") // these have never waited
			s.wantAlarm("skips " + c.events + " event")
			s.wantNotices(`"events":` + c.events)
			s.pass(skippedFor)
			s.wantAlarm("")
			if n := s.rows(rows.KindOldFilter) + len(s.d.filters.changes); n != 0 {
				t.Errorf("%d old filters are left", n)
			}
		})
	}
}

func TestDroppedEventsAreToldOnceDespiteLostLeadersAndAnswers(t *testing.T) {
	t.Parallel()
	s := newDeploy(t)
	s.append("refunded", "refunded")
	s.start(of("paid"))
	s.Must(update("s", of("paid"))) // accepts no count that nobody has seen
	s.elect()
	s.step()
	s.pass(leaseTick)
	s.step()
	if len(s.log) != 1 || s.log[0].op != ops.TallySkipped {
		t.Fatalf("the log has %v, want the tally", s.log)
	}
	s.Apply(s.log[0].commit)
	s.drop()
	s.wait(time.Second)
	s.elect()
	s.wantAlarm("skips 2 events")
	s.wantNotices(`"events":2`)
	s.Must(remove("s"))
	s.wantAlarm("")
	if n := s.rows(rows.KindOldFilter); n != 0 {
		t.Errorf("%d old filters are left", n)
	}
}

func TestAFilterThatComesBackInTimeEndsTheAlarm(t *testing.T) {
	t.Parallel()
	s := newDeploy(t)
	s.append("paid", "refunded")
	s.start(of("paid"))
	s.wantAlarm("skips 1 event ")
	s.start(paidOrRefunded)
	m := s.join("s", "m", 9)
	s.wantAlarm("")
	m.gets("1 2")
}

func TestALongBacklogIsToldAsOneNumber(t *testing.T) {
	t.Parallel()
	s := newDeploy(t)
	var batch [100]*edriv1.Op
	for range 50 {
		for i := range batch {
			s.events++
			batch[i] = appends("refunded", s.events)
		}
		s.Do(batch[:]...)
	}
	s.start(of("paid"))
	s.wantAlarm("skips " + plural.Count(5000, "event"))
	s.wantNotices(`"events":5000`)
}

func TestOldFiltersNeedTheFeatureLevelAndHaveABound(t *testing.T) {
	t.Parallel()
	h := newHall(t)
	h.subscribe("s", of("a"))
	for i, level := range []uint32{feature.Where, feature.FilterLosses} {
		h.Apply(core.FeatureCommit(level, 0))
		for range deliveries.MaxOldFilters {
			h.Must(update("s", of("b")))
			h.publish(1)
			h.Must(update("s", of("a")))
		}
		if got := h.rows(rows.KindOldFilter); got != i*deliveries.MaxOldFilters {
			t.Errorf("level %d keeps %d old filters", level, got)
		}
	}
}

func TestAnyMemberCountsForAnHourIfTheLeaderCannotKnowItsFilter(t *testing.T) {
	t.Parallel()
	for name, narrow := range map[string]func(deploy){
		"two releases start together": func(s deploy) {
			s.Must(update("s", of("paid")))
			s.start(paidOrRefunded)
			s.start(of("paid"))
		},
		"before an election": func(s deploy) {
			s.start(of("paid"))
			s.elect()
		},
		"after an election": func(s deploy) {
			s.elect()
			s.run()
			s.start(of("paid"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newDeploy(t)
			narrow(s)
			s.wantAlarm("")
			s.program("new")
			s.append("refunded")
			s.wantAlarm("while a member was running")
			s.pass(wantedFor)
			s.append("refunded")
			s.wantAlarm("skips 1 event ")
		})
	}
}

func TestAnUpdateAcceptsNoFilterThatNobodyWasToldOf(t *testing.T) {
	t.Parallel()
	s := newDeploy(t)
	s.program("new")
	s.start(of("paid"))
	s.wantAlarm("")
	s.Must(update("s", of("paid")))
	s.append("refunded")
	s.wantAlarm("skips 1 event ")
}

func TestAMemberWhoseFilterCameBackWantsNoOther(t *testing.T) {
	t.Parallel()
	s := newDeploy(t)
	s.start(of("paid"))
	s.program("narrow")
	s.wantAlarm("")
	s.start(paidOrRefunded)
	wide := s.program("wide")
	s.wantAlarm("")
	s.pass(2 * time.Minute)
	s.start(of("paid"))
	s.wantAlarm("")
	wide.Leave(true)
	s.append("refunded")
	s.wantAlarm("")
}

func TestTheAlarmLeavesOutWhatAReturnedFilterDelivers(t *testing.T) {
	t.Parallel()
	s := newDeploy(t)
	s.append("refunded", "paid", "paid", "refunded")
	s.start(of("paid"))
	m := s.join("s", "m", 1)
	s.wantAlarm("skips 2 events")
	m.gets("2")
	s.start(paidOrRefunded)
	s.wantAlarm("skips up to 2 events that its earlier filter selected, from position 1 to 2;")
}

func TestAMemberThatWasCutOffAtTheChangeStillWantsItsFilter(t *testing.T) {
	t.Parallel()
	s := newDeploy(t)
	s.program("new").Leave(false)
	s.start(of("paid"))
	s.program("old")
	s.append("refunded")
	s.wantAlarm("")
	s.program("new")
	s.wantAlarm("skips 1 event ")
}
