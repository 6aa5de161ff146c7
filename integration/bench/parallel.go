package main

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
)

// eachOf does something for each number from 1 up to n, 64 at a time.
func eachOf(n int, do func(i int64) error) error { return eachBy(64, n, do) }

// eachBy does so with so many at a time.
func eachBy(workers, n int, do func(i int64) error) error {
	var next atomic.Int64
	errs := make(chan error, workers)
	var running sync.WaitGroup
	for range workers {
		running.Go(func() {
			for i := next.Add(1); i <= int64(n); i = next.Add(1) {
				if err := do(i); err != nil {
					errs <- err
					return
				}
			}
		})
	}
	running.Wait()
	close(errs)
	return <-errs
}

// until waits until a condition holds, which nothing announces.
func until(ctx context.Context, holds func() (bool, error)) error {
	for {
		if ok, err := holds(); ok || err != nil {
			return err
		}
		if err := timing.Sleep(ctx, 20*time.Millisecond); err != nil {
			return err
		}
	}
}
