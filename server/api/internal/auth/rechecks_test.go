package auth

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestChecksRepeatInTimeUntilTheyEnd(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var r rechecks
		var calls atomic.Int64
		for range 2 { // the second time after the timer has rested
			for range 10 {
				last, left := time.Now(), 3
				r.start(func() bool {
					if waited := time.Since(last); waited > RecheckInterval {
						t.Errorf("a check came after %v", waited)
					}
					calls.Add(1)
					last, left = time.Now(), left-1
					return left > 0
				})
				time.Sleep(RecheckInterval / 3)
			}
			r.start(func() bool { t.Error("a call that had ended was checked"); return false }).Stop()
			time.Sleep(time.Minute)
			r.mu.Lock()
			if got := calls.Swap(0); got != 30 || r.running {
				t.Errorf("got %d checks, want 30; the timer runs: %v", got, r.running)
			}
			r.mu.Unlock()
		}
	})
}
