package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	measured "github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/client"
)

const (
	scatteredClients    = 256
	scatteredValueBytes = 100
	// Keys are put in scatteredSteps steps of scatteredKeys. The command peers has the same step.
	scatteredSteps, scatteredKeys = 7, 100_000
)

// scattered compares the rate of the last puts of random keys with the rate of the first. Each round has
// a new cluster. etcd is measured once.
func (b *bench) scattered(ctx context.Context) error {
	var ratios []float64
	for range b.rounds {
		ratio, err := b.putScattered(ctx)
		if err != nil {
			return err
		}
		ratios = append(ratios, ratio)
	}
	fmt.Printf("puts of random keys at %d keys: %.2f of the first rate; median of %d rounds\n", scatteredSteps*scatteredKeys, middle(ratios), b.rounds)
	if err := b.needs("etcd", "peers"); err != nil {
		fmt.Println("etcd is skipped:", err)
		return nil
	}
	etcd, err := b.startEtcd()
	if err != nil {
		return err
	}
	_, _, err = inSteps("etcd", func() (measured.Figure, error) { return b.load(etcd, "scattered")(ctx, scatteredClients) })
	return errors.Join(err, etcd.end(), os.RemoveAll(etcd.dir))
}

// inSteps prints the rate of each step. It returns the last figure, and its rate divided by the first.
func inSteps(system string, step func() (measured.Figure, error)) (last measured.Figure, ratio float64, err error) {
	var rates []float64
	for range scatteredSteps {
		last, err = step()
		if err != nil {
			return last, 0, err
		}
		rates = append(rates, last.PerSecond)
	}
	ratio = last.PerSecond / rates[0]
	fmt.Printf("%s, puts/s for each %d random keys: %.0f; the last is %.2f of the first\n", system, scatteredKeys, rates, ratio)
	return last, ratio, nil
}

func (b *bench) putScattered(ctx context.Context) (ratio float64, err error) {
	nodes, err := b.another(ctx, "scattered")
	if err != nil {
		return 0, err
	}
	own := &bench{settings: b.settings, dir: filepath.Join(b.dir, "scattered"), cluster: nodes}
	defer func() { err = errors.Join(err, nodes.Close(), os.RemoveAll(own.dir)) }()
	c, err := client.New(client.Config{Servers: nodes.URLs()})
	if err != nil {
		return 0, err
	}
	defer c.Close()
	_, err = own.watched(ctx, "the last puts", func() (last measured.Figure, err error) {
		last, ratio, err = inSteps("edri", func() (measured.Figure, error) { return putRandomKeys(ctx, c.Bucket("default")) })
		return last, err
	})
	return ratio, err
}

// putRandomKeys measures one step.
func putRandomKeys(ctx context.Context, bucket *client.Bucket) (measured.Figure, error) {
	latencies := make([]time.Duration, scatteredKeys)
	began := time.Now()
	err := eachBy(scatteredClients, scatteredKeys, func(n int64) error {
		sent := time.Now()
		_, err := bucket.Put(ctx, rand.Text(), randomValue(), client.PutOptions{})
		latencies[n-1] = time.Since(sent)
		return err
	})
	rate := scatteredKeys / time.Since(began).Seconds()
	slices.Sort(latencies)
	return measured.Figure{PerSecond: rate, P99: latencies[scatteredKeys*99/100]}, err
}

func randomValue() []byte {
	value := make([]byte, scatteredValueBytes)
	_, _ = rand.Read(value) // it never fails
	return value
}
