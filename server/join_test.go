package server

import (
	"log/slog"
	"strings"
	"testing"
)

func TestANodeThatCannotJoinLogsTheReasonOnce(t *testing.T) {
	t.Parallel()
	var logged strings.Builder
	seeds := seedsOf([]string{"http://" + freeAddress(t)}, nil, slog.New(slog.NewTextHandler(&logged, nil)))
	for range 3 {
		if got := seeds(t.Context()); len(got) > 0 {
			t.Errorf("it found %v", got)
		}
	}
	if got := strings.Count(logged.String(), "connection refused"); got != 1 {
		t.Errorf("the log has the reason %d times:\n%s", got, &logged)
	}
}
