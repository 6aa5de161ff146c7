package nodes

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
)

func TestTheLogIsToldOnceThatNoServerServes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		pause := Backoff{pauses: timing.Backoff{First: firstWait, Max: MaxReadWait}, logger: slog.New(slog.NewTextHandler(&log, nil))}
		for range 2 {
			began := time.Now()
			for time.Since(began) < 2*noticeAfter {
				if !pause.Pause(t.Context(), event.Errorf(event.CodeUnavailable, "nobody is there")) {
					t.Fatal("it gave up")
				}
			}
			pause.Succeeded()
		}
		if n := strings.Count(log.String(), "\n"); n != 2 {
			t.Errorf("%d lines for 2 outages: %s", n, &log)
		}
	})
}

func TestAnOverloadedServerSaysHowLongToWait(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for asked, most := range map[time.Duration]time.Duration{
			0: firstWait, 2 * time.Second: 3 * time.Second, 24 * time.Hour: 2 * maxAskedWait, -1: firstWait,
		} {
			pause := Backoff{pauses: timing.Backoff{First: firstWait, Max: MaxReadWait}, logger: slog.New(slog.DiscardHandler)}
			busy := event.Errorf(event.CodeOverloaded, "too much")
			busy.RetryAfter = asked
			began := time.Now()
			pause.Pause(t.Context(), busy)
			if took := time.Since(began); took < min(asked, maxAskedWait) || took > most {
				t.Errorf("asked to wait %v, it waited %v", asked, took)
			}
		}
	})
}
