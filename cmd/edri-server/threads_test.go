package main

import "testing"

func TestANodeHasAThreadForHeartbeats(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		chosen     string
		have, want int
	}{{"", 1, 3}, {"", 2, 3}, {"", 3, 0}, {"", 16, 0}, {"1", 1, 0}} {
		if got := threadsFor(c.chosen, c.have); got != c.want {
			t.Errorf("GOMAXPROCS=%s, %d threads: got %d, want %d", c.chosen, c.have, got, c.want)
		}
	}
}
