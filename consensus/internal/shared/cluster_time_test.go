package shared

import (
	"testing"
	"time"
)

func TestTimeIsTheMedianOfTheClocks(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name   string
		clocks []int64
		want   int64
	}{
		{"alone its own", []int64{7}, 7},
		{"of two the earlier", []int64{9, 5}, 5},
		{"one ahead", []int64{1000, 5, 6}, 6},
		{"one behind", []int64{-1000, 5, 6}, 5},
		{"of four the second", []int64{4, 3, 2, 1}, 2},
		{"two of five ahead", []int64{1000, 1000, 5, 6, 7}, 7},
	} {
		if got := median(test.clocks); got != test.want {
			t.Errorf("%s: got %d, want %d", test.name, got, test.want)
		}
	}
}

func TestAJumpOfItsOwnClockIsOutvotedAtOnce(t *testing.T) {
	t.Parallel()
	jump := time.Duration(0)
	c := newClocks(func() time.Time { return time.Now().Add(jump) })
	anchor := time.Now().UnixNano() - c.Elapsed()
	c.Peers.Store(&[]int64{anchor, anchor})
	for _, jump = range []time.Duration{0, time.Hour, -time.Hour} {
		if off := time.Duration(c.Now() - time.Now().UnixNano()).Abs(); off > 100*time.Millisecond {
			t.Errorf("after a jump of %v the cluster's time is off by %v", jump, off)
		}
	}
}
