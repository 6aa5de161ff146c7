package leader

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/rows"
)

func newTellingHall(t *testing.T) *hall {
	h := newHall(t)
	h.Apply(core.FeatureCommit(feature.TellLosses, 0))
	return h
}

// planPurge plans the purge of a stream up to its event at a position.
func (h *hall) planPurge(through event.Position) core.Plan {
	h.Helper()
	v := h.Core.View()
	defer v.Close()
	last, err := v.Journal().Get(through)
	if err != nil {
		h.Fatalf("%v", err)
	}
	plan, err := v.PlanPurge(last.Stream, last.Revision+1, through)
	if err != nil {
		h.Fatalf("%v", err)
	}
	return plan
}

// wantNotices checks that there is one event of a loss for each pattern, with all words of the pattern.
func (h *hall) wantNotices(patterns ...string) {
	h.Helper()
	v := h.Core.View()
	defer v.Close()
	var got []string
	for r := v.Journal().Read(log.Query{Types: []string{rows.LostType}, From: v.Journal().First()}); r.Next(); {
		header, _ := event.ScanHeader(r.Record().Event)
		got = append(got, string(header.Data))
	}
	if len(got) != len(patterns) {
		h.Fatalf("the notices are %q, want %q", got, patterns)
	}
	for i, pattern := range patterns {
		for word := range strings.FieldsSeq(pattern) {
			if !strings.Contains(got[i], word) {
				h.Errorf("notice %s lacks %s", got[i], word)
			}
		}
	}
}

func TestAPurgeTellsASubscriptionOnceWhatItStillNeeded(t *testing.T) {
	t.Parallel()
	h := newTellingHall(t)
	h.publishTypes("done", "dead", "pending", "ahead", "stays")
	g := h.subscribe("s", holding())
	h.advance(g, 0, 3, 1, 2, 3)
	h.Must(ack("s", g, 1))
	h.Must(park("s", g, 2, "no"))
	if plan := h.planPurge(1); len(plan.Losses) > 0 {
		t.Errorf("a handled event is lost: %+v", plan.Losses)
	}
	plan := h.planPurge(4)
	h.Apply(plan.Commit(0))
	h.Apply(plan.Commit(0))
	h.wantNotices(`"from":"3" "to":"4" "pending":1 "events":2 "by":"purge"`, `"from":"2" "to":"2" "dead":1`)
}

func TestNoLossIsToldThatHasEndedBeforeTheCommit(t *testing.T) {
	t.Parallel()
	h := newTellingHall(t)
	h.publishTypes("order")
	g := h.subscribe("s", holding())
	plan := h.planPurge(1)
	if len(plan.Losses) != 1 {
		t.Fatalf("the losses are %+v", plan.Losses)
	}
	h.advance(g, 0, 1, 1)
	h.Must(ack("s", g, 1))
	h.Apply(plan.Commit(0))
	h.wantNotices()
}

func TestRetentionTellsOfDeadLettersThatLoseTheirEvents(t *testing.T) {
	t.Parallel()
	h := newTellingHall(t)
	h.publishTypes("order")
	g := h.subscribe("s", holding())
	h.advance(g, 0, 1, 1)
	h.Must(park("s", g, 1, "no"))
	retain := func() {
		v := h.Core.View()
		defer v.Close()
		plan, err := v.PlanRetain(2)
		if err != nil {
			t.Fatal(err)
		}
		h.Apply(plan.Commit(0))
	}
	retain()
	h.wantNotices() // its pin has stopped the commit
	lead(h).wait(2 * holdFor)
	retain()
	h.wantNotices(`"dead":1 "by":"retention"`)
}
