package files

import (
	"testing"
	"time"
)

func TestMembersFlushInTurns(t *testing.T) {
	t.Parallel()
	const interval, members = 90 * time.Millisecond, 3
	start := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC).Truncate(interval)
	for passed := time.Duration(0); passed < 2*interval; passed += 500 * time.Microsecond {
		for rank := range members {
			wait := untilTurnOf(rank, members, interval, start.Add(passed))
			if (passed+wait)%interval != time.Duration(rank)*interval/members || wait < interval/4 || wait > interval+interval/4 {
				t.Fatalf("after %v, member %d waits %v", passed, rank, wait)
			}
		}
	}
}
