package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	measured "github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/sample"
)

// blobMebibytes is the size of each blob. The command peers puts objects of the same size.
const blobMebibytes = 64

// blobs compares puts of blobs with the object store of NATS, and measures how much they delay small appends.
func (b *bench) blobs(ctx context.Context) error {
	if err := b.needs("nats-server", "peers"); err != nil {
		return err
	}
	api, err := client.New(client.Config{Servers: b.cluster.URLs()})
	if err != nil {
		return err
	}
	defer api.Close()
	// The blobs stay, as the objects of NATS do.
	if err := api.SetBlobQuota(ctx, 1<<40); err != nil {
		return err
	}
	content := make([]byte, blobMebibytes<<20)
	rand.Read(content)
	put := func(ctx context.Context) error {
		_, err := api.PutBlob(ctx, "bench/"+rand.Text(), bytes.NewReader(content), client.BlobOptions{})
		return err
	}
	if err := b.blobRates(ctx, put); err != nil {
		return err
	}
	return b.appendsBesideBlobs(ctx, api, put)
}

func (b *bench) blobRates(ctx context.Context, put func(context.Context) error) error {
	nats, err := b.startNATSAs("objects")
	if err != nil {
		return err
	}
	defer nats.end()
	nats.name = "nats"
	edri := func(ctx context.Context, _ int) (measured.Figure, error) {
		began, puts := time.Now(), 0
		for ; puts == 0 || time.Since(began) < b.duration; puts++ {
			if err := put(ctx); err != nil {
				return measured.Figure{}, err
			}
		}
		return measured.Figure{PerSecond: float64(puts*blobMebibytes) / time.Since(began).Seconds()}, nil
	}
	systems := []system{{name: "edri", append: edri}, {name: "NATS", append: b.load(nats, "objects")}}
	return b.inTurn(ctx, "MiB in puts of 64 MiB", systems, []int{1}, func(s system) measurement { return s.append })
}

// appendsBesideBlobs prints the p99 of one producer's appends, alone and while one blob after another is put.
func (b *bench) appendsBesideBlobs(ctx context.Context, api *client.Client, put func(context.Context) error) error {
	p99 := func() (float64, error) {
		figure, err := measured.Loop(ctx, 1, 200*time.Millisecond, b.duration, func(ctx context.Context, _, _ int) error {
			_, err := api.Append(ctx, "beside-blobs", event.ExpectAny, event.Event{ID: rand.Text(), Source: "/bench", Type: "order.placed", Data: sample.Order(256)})
			return err
		})
		return figure.P99.Seconds() * 1000, err
	}
	var alone, beside []float64
	for range b.rounds {
		quiet, err := p99()
		if err != nil {
			return err
		}
		stop := keepPutting(ctx, put)
		busy, err := p99()
		if err := errors.Join(err, stop()); err != nil {
			return err
		}
		alone, beside = append(alone, quiet), append(beside, busy)
	}
	fmt.Printf("p99 of small appends: alone %.1f ms, beside puts %.1f ms (%.1f times); medians of %d rounds\n",
		middle(alone), middle(beside), middle(beside)/middle(alone), b.rounds)
	return nil
}

// keepPutting puts blobs until stop is called, which waits for the last put.
func keepPutting(ctx context.Context, put func(context.Context) error) (stop func() error) {
	stopping, ended := make(chan struct{}), make(chan error, 1)
	go func() {
		for {
			if err := put(ctx); err != nil {
				ended <- err
				return
			}
			select {
			case <-stopping:
				ended <- nil
				return
			default:
			}
		}
	}()
	return func() error {
		close(stopping)
		return <-ended
	}
}
