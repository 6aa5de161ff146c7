package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"sync/atomic"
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
	put := func(ctx context.Context, sent io.Writer) error {
		_, err := api.PutBlob(ctx, "bench/"+rand.Text(), io.TeeReader(bytes.NewReader(content), sent), client.BlobOptions{Size: int64(len(content))})
		return err
	}
	if err := b.blobRates(ctx, put); err != nil {
		return err
	}
	return b.appendsBesideBlobs(ctx, api, put)
}

func (b *bench) blobRates(ctx context.Context, put putFunc) error {
	nats, err := b.startNATSAs("objects")
	if err != nil {
		return err
	}
	defer nats.end()
	nats.name = "nats"
	edri := func(ctx context.Context, _ int) (measured.Figure, error) {
		began, puts := time.Now(), 0
		for ; puts == 0 || time.Since(began) < b.duration; puts++ {
			if err := put(ctx, io.Discard); err != nil {
				return measured.Figure{}, err
			}
		}
		return measured.Figure{PerSecond: float64(puts*blobMebibytes) / time.Since(began).Seconds()}, nil
	}
	systems := []system{{name: "edri", append: edri}, {name: "NATS", append: b.load(nats, "objects")}}
	return b.inTurn(ctx, "MiB in puts of 64 MiB", systems, []int{1}, func(s system) measurement { return afterSync(s.append) })
}

// afterSync begins a measurement on an idle disk. NATS leaves up to 100 MiB in the page cache, which would otherwise be written
// during edri's turn. That time counts for neither system.
func afterSync(measure measurement) measurement {
	return func(ctx context.Context, clients int) (measured.Figure, error) {
		if err := exec.CommandContext(ctx, "sync").Run(); err != nil {
			return measured.Figure{}, fmt.Errorf("sync the disks: %w", err)
		}
		return measure(ctx, clients)
	}
}

// appendsBesideBlobs prints the p99 of one producer's appends, alone and while one blob after another is put.
func (b *bench) appendsBesideBlobs(ctx context.Context, api *client.Client, put putFunc) error {
	p99 := func() (float64, error) {
		figure, err := measured.Loop(ctx, 1, 200*time.Millisecond, b.duration, func(ctx context.Context, _, _ int) error {
			_, err := api.Append(ctx, "beside-blobs", event.ExpectAny, event.Event{ID: rand.Text(), Source: "/bench", Type: "order.placed", Data: sample.Order(256)})
			return err
		})
		return figure.P99.Seconds() * 1000, err
	}
	var alone, beside, rates []float64
	for range b.rounds {
		quiet, err := p99()
		if err != nil {
			return err
		}
		stop := keepPutting(ctx, put)
		busy, err := p99()
		rate, putErr := stop()
		if err := errors.Join(err, putErr); err != nil {
			return err
		}
		alone, beside, rates = append(alone, quiet), append(beside, busy), append(rates, rate)
	}
	fmt.Printf("p99 of small appends: alone %.1f ms, beside puts %.1f ms (%.1f times); the puts reach %.0f MiB/s; medians of %d rounds\n",
		middle(alone), middle(beside), middle(beside)/middle(alone), middle(rates), b.rounds)
	return nil
}

// keepPutting puts blobs until stop is called, which waits for the last put. It returns the MiB/s that were sent before the call.
func keepPutting(ctx context.Context, put putFunc) (stop func() (float64, error)) {
	var sent counter
	began, stopping, ended := time.Now(), make(chan struct{}), make(chan error, 1)
	go func() {
		for {
			if err := put(ctx, &sent); err != nil {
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
	return func() (float64, error) {
		rate := float64(sent.bytes.Load()) / (1 << 20) / time.Since(began).Seconds()
		close(stopping)
		return rate, <-ended
	}
}

// putFunc puts one blob, and writes its bytes to sent as it sends them.
type putFunc func(ctx context.Context, sent io.Writer) error

// counter counts the bytes that are written to it.
type counter struct{ bytes atomic.Int64 }

func (c *counter) Write(p []byte) (int, error) {
	c.bytes.Add(int64(len(p)))
	return len(p), nil
}
