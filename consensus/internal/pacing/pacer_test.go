package pacing

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const (
	chunk     = 256 << 10
	writeTime = 10 * time.Millisecond
)

// writesIn returns how many writes twenty writers begin in a time. Each write runs during.
func writesIn(d time.Duration, p *Pacer, bytes int, during func()) int64 {
	ctx, cancel := context.WithTimeout(context.Background(), d-time.Millisecond)
	defer cancel()
	var writes atomic.Int64
	var writers sync.WaitGroup
	for range 20 {
		writers.Go(func() {
			for ctx.Err() == nil {
				if done, err := p.Begin(ctx, bytes); err == nil {
					writes.Add(1)
					time.Sleep(writeTime / 2)
					during()
					time.Sleep(writeTime / 2)
					done()
				}
			}
		})
	}
	writers.Wait()
	return writes.Load()
}

func TestBulkWritesGiveWayOnlyWhileThereAreSmallCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var small atomic.Int64
		p := New(func() (int64, int64) { return time.Now().UnixNano(), small.Load() })
		commit := func() { small.Store(time.Now().UnixNano()) }
		want := func(name string, want int64, bytes int, during func()) {
			t.Helper()
			if got := writesIn(20*writeTime, p, bytes, during); got != want {
				t.Errorf("%s: got %d writes, want %d", name, got, want)
			}
			time.Sleep(2 * writeTime)
		}
		want("alone", 160, chunk, func() {})
		commit()
		want("shortly after a commit", 40, chunk, func() {})
		want("beside commits", 20, chunk, commit)
		want("small writes beside commits", 40, 100, commit)
		time.Sleep(quietAfter)
		want("alone again, after writers that gave up", 160, chunk, func() {})
	})
}
