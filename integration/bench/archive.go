package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/objects/objectstest"
	"github.com/edri-io/edri/internal/base/sample"
)

const (
	archiveLag       = 5 * time.Second
	archiveProducers = 1024
)

// The sides of the archive's measurement.
const (
	withoutArchive   = "without an archive"
	withArchive      = "with an archive"
	hangingArchive   = "with a hanging archive"
	encryptedArchive = "with an encrypted archive"
)

// archiveFigures has one side's figure of each round.
type archiveFigures struct {
	rate, earlyMemory, memory, lag, replay []float64
}

// archive measures an archive's cost, its lag and a replay. Each measurement has a new cluster, and
// ends it: uploads that went on would slow the next side down.
func (b *bench) archive(ctx context.Context) error {
	sides := []string{withoutArchive, withArchive, encryptedArchive, hangingArchive}
	figures := make([]archiveFigures, len(sides))
	for range b.rounds {
		for i, name := range sides {
			if err := b.archiveRound(ctx, name, &figures[i]); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
	}
	plain, archived := figures[0], figures[1]
	for i, f := range figures {
		fmt.Printf("%s: %.0f appends/s (%.2f); a node's most memory up to %d events %s (%.2f), and up to ten times as many %s (%.2f)\n",
			sides[i], middle(f.rate), middle(f.rate)/middle(plain.rate), b.fullEvents/10,
			mebibytes(int64(middle(f.earlyMemory))), middle(f.earlyMemory)/middle(plain.earlyMemory),
			mebibytes(int64(middle(f.memory))), middle(f.memory)/middle(plain.memory))
	}
	atLeast(0.95, "appends, encrypted archive ÷ unencrypted archive", "appends/s", middle(figures[2].rate), middle(archived.rate))
	fmt.Printf("the longest lag at half of that rate: %.1f s, %.2f of archive-lag\n", middle(archived.lag), middle(archived.lag)/archiveLag.Seconds())
	fmt.Printf("replay: %.0f events/s, %.2f of the appends without an archive; medians of %d rounds\n",
		middle(archived.replay), middle(archived.replay)/middle(plain.rate), b.rounds)
	return nil
}

// archiveBench is one cluster of the measurement. Its bucket is a folder that this process serves.
type archiveBench struct {
	bench
	folder string
	client *client.Client
}

func (b *bench) archiveRound(ctx context.Context, side string, f *archiveFigures) (err error) {
	a := &archiveBench{bench: bench{settings: b.settings, dir: filepath.Join(b.dir, "archive")}}
	a.folder = filepath.Join(a.dir, "bucket")
	defer func() { err = errors.Join(err, os.RemoveAll(a.dir)) }()
	if err := errors.Join(os.MkdirAll(a.folder, 0o700), os.WriteFile(filepath.Join(a.dir, "key"), []byte(objectstest.Secret), 0o600)); err != nil {
		return err
	}
	folder, err := objects.OpenExisting(a.folder, objects.WithSecretFile(""))
	if err != nil {
		return err
	}
	bucket := objectstest.Wrap(folder)
	server := httptest.NewServer(objectstest.Handler(bucket))
	defer server.Close()
	defer bucket.Set(objectstest.Healthy) // Close waits for the calls
	var args []string
	if side != withoutArchive {
		args = []string{"--archive", objectstest.Place(server.URL), "--secrets", a.dir, "--archive-secret", "key", "--archive-lag", archiveLag.String()}
	}
	if side == encryptedArchive {
		key, err := encryption.NewKey()
		if err := errors.Join(err, os.WriteFile(filepath.Join(a.dir, "backup.key"), []byte(key), 0o600)); err != nil {
			return err
		}
		args = append(args, "--backup-key", "backup.key")
	}
	if a.cluster, err = a.another(ctx, "nodes", args...); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, a.cluster.Close()) }()
	if a.client, err = client.New(client.Config{Servers: a.cluster.URLs()}); err != nil {
		return err
	}
	defer a.client.Close()
	if err := a.awaitUploads(ctx); err != nil {
		return err
	}
	if side == hangingArchive {
		bucket.Set(objectstest.Hangs)
	}
	if err := a.appendAll(ctx, f); err != nil || side != withArchive {
		return err
	}
	if err := a.watchLag(ctx, f); err != nil {
		return err
	}
	return a.replay(ctx, f)
}

func (a *archiveBench) awaitUploads(ctx context.Context) error {
	now := time.Now()
	return until(ctx, func() (bool, error) {
		status, err := a.client.Archive().Status(ctx, true)
		return status.State == "off" || status.ArchivedUntil.After(now), err
	})
}

func (a *archiveBench) appendOrder(ctx context.Context, n int64) error {
	e := event.Event{Source: "/bench", Type: "bench.appended", Data: sample.Order(256)}
	_, err := a.client.Append(ctx, fmt.Sprint("bench/", n%archiveProducers), event.ExpectAny, e)
	return err
}

// appendAll appends -full events as fast as it can.
func (a *archiveBench) appendAll(ctx context.Context, f *archiveFigures) error {
	write := func(n int64) error { return a.appendOrder(ctx, n) }
	began, peak, earlyPeak := time.Now(), a.watchMemory(ctx), a.watchMemory(ctx)
	err := eachBy(archiveProducers, a.fullEvents/10, write)
	f.earlyMemory = append(f.earlyMemory, float64(earlyPeak()))
	err = errors.Join(err, eachBy(archiveProducers, a.fullEvents-a.fullEvents/10, write))
	f.memory = append(f.memory, float64(peak()))
	f.rate = append(f.rate, float64(a.fullEvents)/time.Since(began).Seconds())
	return err
}

// watchLag appends at half of the last rate, and notes the longest lag.
func (a *archiveBench) watchLag(ctx context.Context, f *archiveFigures) error {
	pause := time.Duration(2 * float64(time.Second) / f.rate[len(f.rate)-1])
	began, done := time.Now(), make(chan error, 1)
	go func() {
		done <- eachBy(archiveProducers, int(3*archiveLag/pause), func(n int64) error {
			time.Sleep(time.Duration(n)*pause - time.Since(began))
			return a.appendOrder(ctx, n)
		})
	}()
	var longest time.Duration
	err := until(ctx, func() (bool, error) {
		status, err := a.client.Archive().Status(ctx, true)
		longest = max(longest, status.Lag)
		return len(done) > 0, err
	})
	f.lag = append(f.lag, longest.Seconds())
	return errors.Join(err, <-done)
}

// replay restores from the first base, which has no event. So every event is replayed.
func (a *archiveBench) replay(ctx context.Context, f *archiveFigures) error {
	events, err := lastPosition(ctx, a.cluster)
	if err := errors.Join(err, a.awaitUploads(ctx), a.cluster.KillAll()); err != nil {
		return err
	}
	bases, err := filepath.Glob(filepath.Join(a.folder, "*", "bases", "[0-9]*"))
	if len(bases) == 0 {
		return errors.Join(err, errors.New("the archive has no base"))
	}
	for _, later := range bases[1:] {
		if err := os.Remove(later); err != nil {
			return err
		}
	}
	began := time.Now()
	err = edri(ctx, a.cluster, io.Discard, "restore", "--archive", a.folder, "--data-dir", filepath.Join(a.dir, "restored"), "--at", fmt.Sprint(events))
	f.replay = append(f.replay, float64(events)/time.Since(began).Seconds())
	return err
}
