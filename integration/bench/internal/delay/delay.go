package delay

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
)

// Rate is the number of writes a second. A write does not wait for the one before it.
const Rate = 500

// The places of the two readers. Both see the same writes, so a slow moment of the disk delays both.
const (
	Leader = iota
	Follower
)

// Probe writes and reads. A stamp is a short text that a write carries to the reader.
type Probe struct {
	Write func(ctx context.Context, stamp string) error
	// Read calls seen for each write, until ctx ends. at is Leader or Follower.
	Read func(ctx context.Context, at int, seen func(stamp string)) error
}

// Medians returns each reader's median delay of the writes that begin after the warm-up.
func (p Probe) Medians(ctx context.Context, warmup, duration time.Duration) (medians [2]time.Duration, err error) {
	ctx, fail := context.WithCancelCause(ctx)
	began := time.Now()
	var delays [2][]time.Duration
	var reading, writing sync.WaitGroup
	for at := range delays {
		reading.Go(func() {
			fail(p.Read(ctx, at, func(stamp string) {
				if sent, err := strconv.ParseInt(stamp, 10, 64); err == nil && time.Duration(sent) >= warmup {
					delays[at] = append(delays[at], time.Since(began)-time.Duration(sent))
				}
			}))
		})
	}
	for due := time.Duration(0); due < warmup+duration; due += time.Second / Rate {
		if timing.Sleep(ctx, due-time.Since(began)) != nil {
			break
		}
		writing.Go(func() {
			if err := p.Write(ctx, strconv.FormatInt(int64(time.Since(began)), 10)); err != nil {
				fail(err)
			}
		})
	}
	writing.Wait()
	err = context.Cause(ctx)
	fail(nil)
	reading.Wait()
	if err != nil {
		return medians, err
	}
	for at, seen := range delays {
		if len(seen) == 0 {
			return medians, errors.New("a reader saw no write")
		}
		slices.Sort(seen)
		medians[at] = seen[len(seen)/2]
	}
	return medians, nil
}
