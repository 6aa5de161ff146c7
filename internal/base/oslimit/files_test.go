package oslimit

import "testing"

func TestEachUserLeavesFilesToTheNext(t *testing.T) {
	t.Parallel()
	for _, limit := range []int{64, 256, 1024, 65536, 1 << 30} {
		if got := Visitor.ceiling(limit); got < limit/2 {
			t.Errorf("visitors get %d of %d files, want at least half", got, limit)
		}
		for u := Visitor; u < Member; u++ {
			if u.ceiling(limit) >= (u + 1).ceiling(limit) {
				t.Errorf("with %d files, user %d leaves none to the next", limit, u)
			}
		}
		if got, want := limit-Member.ceiling(limit), min(limit/4, 1024); got != want {
			t.Errorf("the data has %d of %d files, want %d", got, limit, want)
		}
	}
}
