package server

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyALastingUnreadinessIsAWarning(t *testing.T) {
	t.Parallel()
	type phase struct {
		why    error
		leader string
		lasts  time.Duration
	}
	ready := phase{nil, "n2", time.Minute}
	leaderless := func(d time.Duration) phase { return phase{errors.New("no leader is known"), "", d} }
	catchingUp := func(d time.Duration) phase { return phase{errors.New("catching up"), "n2", d} }
	for name, test := range map[string]struct {
		phases []phase
		want   int
	}{
		"the other nodes start later": {[]phase{leaderless(50 * time.Second), ready}, 0},
		"the other nodes never start": {[]phase{leaderless(70 * time.Second)}, 1},
		"a long first download":       {[]phase{leaderless(time.Second), catchingUp(time.Hour), ready}, 0},
		"two elections":               {[]phase{ready, leaderless(3 * time.Second), ready, leaderless(3 * time.Second), ready}, 0},
		"a lost quorum":               {[]phase{ready, leaderless(6 * time.Second)}, 1},
		"a lost quorum, for long":     {[]phase{ready, leaderless(25 * time.Minute)}, 3},
		"a follower falls behind":     {[]phase{ready, catchingUp(6 * time.Second)}, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			var logged strings.Builder
			state := readiness{logger: slog.New(slog.NewTextHandler(&logged, nil))}
			for _, p := range test.phases {
				for end := time.Now().Add(p.lasts); time.Now().Before(end); time.Sleep(readyInterval) {
					state.note(p.why, p.leader)
				}
			}
			if got := strings.Count(logged.String(), "level=WARN"); got != test.want {
				t.Errorf("%s: %d warnings, want %d:\n%s", name, got, test.want, &logged)
			}
		})
	}
}
