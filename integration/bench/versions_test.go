package main

import "testing"

// The ranks come from the binomial distribution with p = 1/2.
func TestTheIntervalOfAMedianHasTheRanksOfTheSignTest(t *testing.T) {
	for n, want := range map[int][3]float64{1: {1, 1, 1}, 9: {2, 5, 8}, 41: {14, 21, 28}, 101: {41, 51, 61}} {
		var samples []float64
		for i := range n {
			samples = append(samples, float64(n-i))
		}
		if low, middle, high := medianWithin(samples); [3]float64{low, middle, high} != want {
			t.Errorf("%d samples: got %v, %v and %v, want %v", n, low, middle, high, want)
		}
	}
}
