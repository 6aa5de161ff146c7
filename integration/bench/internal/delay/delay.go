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

// Probe writes and reads. A stamp is a short text that a write carries to the reader.
type Probe struct {
	Write func(ctx context.Context, stamp string) error
	// Read calls seen for each write, until ctx ends.
	Read func(ctx context.Context, seen func(stamp string)) error
}

// Median returns the median delay of the writes that begin after the warm-up.
func (p Probe) Median(ctx context.Context, warmup, duration time.Duration) (time.Duration, error) {
	ctx, fail := context.WithCancelCause(ctx)
	began := time.Now()
	var delays []time.Duration
	var reading, writing sync.WaitGroup
	reading.Go(func() {
		fail(p.Read(ctx, func(stamp string) {
			if sent, err := strconv.ParseInt(stamp, 10, 64); err == nil && time.Duration(sent) >= warmup {
				delays = append(delays, time.Since(began)-time.Duration(sent))
			}
		}))
	})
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
	err := context.Cause(ctx)
	fail(nil)
	reading.Wait()
	if err != nil {
		return 0, err
	}
	if len(delays) == 0 {
		return 0, errors.New("the reader saw no write")
	}
	slices.Sort(delays)
	return delays[len(delays)/2], nil
}
