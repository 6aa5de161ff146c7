package server

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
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

func TestMembersMayStartLaterThanANodeThatJoins(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		err  string
		over time.Duration
		want int
	}{
		{"connection refused", 50 * time.Second, 0},
		{"connection refused", 15 * time.Minute, 2},
		{"certificate signed by unknown authority", time.Second, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			var logged strings.Builder
			search := memberSearch{logger: slog.New(slog.NewTextHandler(&logged, nil))}
			for end := time.Now().Add(test.over); time.Now().Before(end); time.Sleep(time.Second) {
				search.note(false, errors.New(test.err))
			}
			if got := strings.Count(logged.String(), "level=WARN"); got != test.want {
				t.Errorf("%s for %v: %d warnings, want %d", test.err, test.over, got, test.want)
			}
		})
	}
}
