package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/client"
)

const (
	scatteredClients    = 256
	scatteredValueBytes = 100
)

// scattered compares the time for -full puts of random keys with the time for a tenth of them.
// Each round has a new cluster, and the tenth is the start of its puts.
func (b *bench) scattered(ctx context.Context) error {
	var few, all, ratios []float64
	for round := range b.rounds {
		first, rest, err := b.putScattered(ctx, fmt.Sprint("scattered", round))
		if err != nil {
			return err
		}
		few, all, ratios = append(few, first), append(all, first+rest), append(ratios, (first+rest)/first)
	}
	fmt.Printf("puts of scattered keys: %d in %.1f s, %d in %.1f s, ratio %.1f; medians of %d rounds\n",
		b.fullEvents/10, middle(few), b.fullEvents, middle(all), middle(ratios), b.rounds)
	return nil
}

// putScattered returns the seconds for the first tenth of the puts, and for the others.
func (b *bench) putScattered(ctx context.Context, name string) (first, rest float64, err error) {
	nodes, err := b.another(ctx, name)
	if err != nil {
		return 0, 0, err
	}
	defer func() { err = errors.Join(err, nodes.Close(), os.RemoveAll(filepath.Join(b.dir, name))) }()
	c, err := client.New(client.Config{Servers: nodes.URLs()})
	if err != nil {
		return 0, 0, err
	}
	defer c.Close()
	bucket := c.Bucket("default")
	if first, err = putRandomKeys(ctx, bucket, b.fullEvents/10); err != nil {
		return 0, 0, err
	}
	rest, err = putRandomKeys(ctx, bucket, b.fullEvents-b.fullEvents/10)
	return first, rest, err
}

// putRandomKeys returns the seconds that n puts took.
func putRandomKeys(ctx context.Context, bucket *client.Bucket, n int) (float64, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	value, begin := make([]byte, scatteredValueBytes), time.Now()
	var next atomic.Int64
	var running sync.WaitGroup
	for range scatteredClients {
		running.Go(func() {
			for next.Add(1) <= int64(n) && ctx.Err() == nil {
				if _, err := bucket.Put(ctx, rand.Text(), value, client.PutOptions{}); err != nil {
					cancel(err)
				}
			}
		})
	}
	running.Wait()
	return time.Since(begin).Seconds(), context.Cause(ctx)
}
