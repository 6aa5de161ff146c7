package leader

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/edri-io/edri/api/edriv1"
)

// countLogged returns a function that counts how often the leader has logged a text.
func (s *stage) countLogged(text string) func() int {
	var logged strings.Builder
	s.d.alarms.logger = slog.New(slog.NewTextHandler(&logged, nil))
	return func() int { return strings.Count(logged.String(), text) }
}

func TestRemovingAPushsHeadersLogsAWarning(t *testing.T) {
	t.Parallel()
	s := newLinkedStage(t)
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
