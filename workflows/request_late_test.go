package workflows_test

import (
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// charging returns a workflow that makes the same request twice, and adds the responses.
func charging(retry workflows.Retry) workflows.Defined {
	charge := workflows.NewRequest[int, int]("charge", workflows.RequestOptions{Timeout: time.Minute, Retry: retry})
	return workflows.Define("charging", 1, func(ctx workflows.Context, amount int) (int, error) {
		first, err := charge.Do(ctx, amount)
		if err != nil {
			return 0, err
		}
		second, err := charge.Do(ctx, amount)
		return first + second, err
	})
}

// chargesLate answers each request with its number. The first takes three hours.
func chargesLate(w *world) {
	var count atomic.Int32
	w.Handle("charge", func(event.Event) (any, error) {
		n := count.Add(1)
		if n == 1 {
			time.Sleep(3 * time.Hour)
		}
		return n, nil
	})
}

func TestTheNextAttemptOfARequestGetsALateResponse(t *testing.T) {
	inWorld(t, func(w *world) {
		chargesLate(w)
		w.start("charging", "a", 70)
		if got := completed[int](w, "a"); got != 1+2 {
			t.Errorf("the responses add up to %d, want those of the first two charges", got)
		}
	}, charging(workflows.Retry{Initial: 5 * time.Hour, Max: 5 * time.Hour, Jitter: workflows.NoJitter}))
}

func TestARetryKeepsTheCallOfARequestAndAResetMakesANewOne(t *testing.T) {
	for want, again := range map[int]func(*world) error{
		1 + 2: func(w *world) error { return w.Retry("a") },
		2 + 3: func(w *world) error {
			_, err := w.Reset("a", 2)
			return err
		},
	} {
		t.Run(strconv.Itoa(want), func(t *testing.T) {
			inWorld(t, func(w *world) {
				chargesLate(w)
				w.start("charging", "a", 70)
				w.wait("a")
				time.Sleep(5 * time.Hour)
				if err := again(w); err != nil {
					t.Error(err)
				}
				if got := completed[int](w, "a"); got != want {
					t.Errorf("the responses add up to %d, want %d", got, want)
				}
			}, charging(workflows.Retry{Attempts: 1}))
		})
	}
}
