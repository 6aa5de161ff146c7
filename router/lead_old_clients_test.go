package router

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
)

// countLogged returns a function that counts how often the leader has logged a text.
func (s *stage) countLogged(text string) func() int {
	var logged strings.Builder
	s.d.logger = slog.New(slog.NewTextHandler(&logged, nil))
	return func() int { return strings.Count(logged.String(), text) }
}

func TestARepeatedRequestWithANewEffectIDLogsAWarning(t *testing.T) {
	t.Parallel()
	for computesIDs, wants := range map[bool][]int{true: {0, 1, 1}, false: {0, 0, 0}} {
		s := newCallStage(t)
		warnings := s.countLogged("has a new effect id")
		s.subscribe("clerks", patientClerks())
		c := s.join("clerks", "c", 10)
		c.m.computesIDs = computesIDs
		for attempt, want := range wants {
			p := s.attempt(ids.Hash{1})
			s.settle(c.settlement(p, edriv1.Settle_ACK), func(string) {}, problem(p))
			s.run()
			if got := warnings(); got != want {
				t.Errorf("computes ids %t, attempt %d: got %d warnings, want %d", computesIDs, attempt+1, got, want)
			}
		}
	}
}

func TestRemovingAPushsHeadersLogsAWarning(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t)
	s.Apply(core.FeatureCommit(feature.PushHeaders, 0))
	warnings := s.countLogged("removed a push's custom headers")
	config := &edriv1.SubscriptionConfig{Target: &edriv1.SubscriptionTarget{Push: "http://127.0.0.1/hook"}}
	s.subscribe("bills", config)
	for i, headers := range []string{"old", "new", "", ""} {
		config.Target.Headers = headers
		s.Must(update("bills", config))
		s.run()
		if got := warnings(); got != i/2 {
			t.Errorf("update %d: got %d warnings, want %d", i+1, got, i/2)
		}
	}
}
