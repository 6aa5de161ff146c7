package spaced

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
)

// Call makes a client's call number n, and returns its latency.
type Call func(ctx context.Context, client, n int) (time.Duration, error)

// Timed returns a Call whose latency is the time that do takes.
func Timed(do func(ctx context.Context, client, n int) error) Call {
	return func(ctx context.Context, client, n int) (time.Duration, error) {
		began := time.Now()
		err := do(ctx, client, n)
		return time.Since(began), err
	}
}

// Median has each client begin calls for a duration, and returns their median latency. Before each call a
// client pauses at random, for up to a tenth of the duration.
func Median(ctx context.Context, clients int, duration time.Duration, call Call) (time.Duration, error) {
	latencies, errs := make([][]time.Duration, clients), make([]error, clients)
	began := time.Now()
	var running sync.WaitGroup
	for i := range clients {
		running.Go(func() {
			for n := 0; errs[i] == nil && (n == 0 || time.Since(began) < duration); n++ {
				_ = timing.Sleep(ctx, rand.N(duration/10+1)) // the call fails if ctx has ended
				latency, err := call(ctx, i, n)
				latencies[i], errs[i] = append(latencies[i], latency), err
			}
		})
	}
	running.Wait()
	all := slices.Concat(latencies...)
	slices.Sort(all)
	return all[len(all)/2], errors.Join(errs...)
}
