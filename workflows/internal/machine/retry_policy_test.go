package machine

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/edri-io/edri/internal/format/run"
)

func TestWaitsOfRetries(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		r := Retry{
			Initial: time.Duration(rapid.Int64Range(0, int64(time.Hour)).Draw(t, "initial")),
			Factor:  rapid.Float64Range(0, 10).Draw(t, "factor"),
			Max:     time.Duration(rapid.Int64Range(0, int64(24*time.Hour)).Draw(t, "max")),
			Jitter:  rapid.Float64Range(-1, 2).Draw(t, "jitter"),
		}
		attempt := rapid.IntRange(1, 100_000).Draw(t, "attempt")
		random := rapid.Float64Range(0, 1).Draw(t, "random")
		wait, again := r.again(attempt, &run.Error{}, func() float64 { return random })
		limit := max(r.Max, 100*r.Initial, 100*time.Second)
		if !again || wait < time.Millisecond || wait > 2*limit+time.Millisecond {
			t.Fatalf("wait %v, again %v", wait, again)
		}
	})
}

// A cluster refuses longer timers, and with them the record of the failure.
func TestNoWaitOfARetryIsLongerThanATimer(t *testing.T) {
	t.Parallel()
	for _, r := range []Retry{{Initial: run.MaxTimer / 50}, {Initial: time.Hour, Max: run.MaxTimer, Factor: 1e9}, {Initial: 1<<63 - 1}, {Initial: 1, Max: 1<<63 - 1, Factor: 1e30}} {
		if wait, again := r.again(9, &run.Error{}, func() float64 { return 1 }); !again || wait != run.MaxTimer {
			t.Errorf("%+v waits %v, %v", r, wait, again)
		}
	}
}
