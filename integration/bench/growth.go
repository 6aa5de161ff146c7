package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
)

const (
	// largeEvents is the size that -large adds to -sizes.
	largeEvents = 100_000_000
	// queriesOfKind are made of each kind in a round.
	queriesOfKind = 100
)

// parseSizes reads -sizes and -large: numbers of events, ascending.
func parseSizes(list string, large bool) ([]int, error) {
	var sizes []int
	for _, text := range strings.Split(list, ",") {
		n, err := strconv.Atoi(text)
		if err != nil || n < blockEvents || n%blockEvents != 0 {
			return nil, fmt.Errorf("-sizes %s: %q is no multiple of %d", list, text, blockEvents)
		}
		sizes = append(sizes, n)
	}
	if large {
		sizes = append(sizes, largeEvents)
	}
	slices.Sort(sizes)
	return slices.Compact(sizes), nil
}

// grown is a cluster with a history of orders.
type grown struct {
	*cluster.Cluster
	events int
}

// grow appends orders until there are so many events.
func (g *grown) grow(ctx context.Context, events int) error {
	began, first := time.Now(), g.events
	if err := fillOrders(ctx, g.URLs(), first/blockEvents, events/blockEvents); err != nil {
		return err
	}
	g.events = events
	took := time.Since(began)
	fmt.Printf("%d events, filled from %d on in %v, %.0f events/s\n",
		events, first, took.Round(time.Second), float64(events-first)/took.Seconds())
	return nil
}

// growth compares a history of each size with one of the first size, in turn.
func (b *bench) growth(ctx context.Context) error {
	sizes, err := parseSizes(b.sizes, b.large)
	if err != nil {
		return err
	}
	another, err := b.another(ctx, "young")
	if err != nil {
		return err
	}
	defer another.Close()
	young, old := &grown{Cluster: another}, &grown{Cluster: b.cluster}
	if err := young.grow(ctx, sizes[0]); err != nil {
		return err
	}
	for _, size := range sizes[min(1, len(sizes)-1):] {
		if err := old.grow(ctx, size); err != nil {
			return err
		}
		if err := b.compareGrown(ctx, young, old); err != nil {
			return fmt.Errorf("measure %d events: %w", size, err)
		}
	}
	return nil
}

// compareGrown prints the costs of a long history, and its ratios to a short one.
func (b *bench) compareGrown(ctx context.Context, young, old *grown) error {
	var names []string
	var samples [2]map[string][]float64
	for range b.rounds {
		for i, g := range []*grown{young, old} {
			figures, err := g.measure(ctx, sampled(young.events))
			if err != nil {
				return err
			}
			if samples[i] == nil {
				samples[i] = map[string][]float64{}
			}
			names = names[:0]
			for _, f := range figures {
				names = append(names, f.name)
				samples[i][f.name] = append(samples[i][f.name], f.value)
			}
		}
	}
	for _, name := range names {
		short, long := middle(samples[0][name]), middle(samples[1][name])
		fmt.Printf("%s: %.2f with %d events, %.2f with %d: ratio %.2f\n",
			name, short, young.events, long, old.events, long/short)
	}
	return b.compare(ctx, [2]side{
		{name: fmt.Sprintf("from %d events on", young.events), cluster: young.Cluster},
		{name: fmt.Sprintf("from %d events on", old.events), cluster: old.Cluster},
	})
}

func middle(values []float64) float64 {
	slices.Sort(values)
	return values[len(values)/2]
}

type figure struct {
	name  string
	value float64
}

// measure starts the nodes with nothing of their data in memory, then reads the same
// old events twice.
func (g *grown) measure(ctx context.Context, queries []orderQuery) ([]figure, error) {
	bytes, err := sizeOf(g.Nodes()[0].DataDir)
	if err != nil {
		return nil, err
	}
	start, err := g.coldStart(ctx)
	if err != nil {
		return nil, err
	}
	stored, err := lastPosition(ctx, g.Cluster) // measurements of appends add to the orders
	if err != nil {
		return nil, err
	}
	figures := []figure{
		{"bytes on a node's disk for an event", float64(bytes) / float64(stored)},
		{"seconds of a cold start of all nodes", start.Seconds()},
	}
	c, err := client.New(client.Config{Servers: g.URLs()})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	for _, times := range []string{"first", "second"} {
		took := map[string][]float64{}
		for _, q := range queries {
			began := time.Now()
			if err := q.run(ctx, c); err != nil {
				return nil, err
			}
			took[q.kind] = append(took[q.kind], float64(time.Since(began).Microseconds())/1000)
		}
		for _, kind := range queryKinds {
			figures = append(figures, figure{fmt.Sprintf("ms for old events by %s, the %s time", kind, times), middle(took[kind])})
		}
	}
	return figures, nil
}

// coldStart kills all nodes, drops their files from the system's page cache, and returns
// how long they take until all are ready.
func (g *grown) coldStart(ctx context.Context) (time.Duration, error) {
	if err := g.KillAll(); err != nil {
		return 0, err
	}
	for _, n := range g.Nodes() {
		if err := eachFile(n.DataDir, func(path string, _ fs.FileInfo) error { return evict(path) }); err != nil {
			return 0, fmt.Errorf("drop %s from memory: %w", n.DataDir, err)
		}
	}
	began := time.Now()
	if err := g.StartAll(ctx); err != nil {
		return 0, err
	}
	err := g.WaitReady(ctx)
	return time.Since(began), err
}

func sizeOf(dir string) (bytes int64, err error) {
	err = eachFile(dir, func(_ string, info fs.FileInfo) error {
		bytes += info.Size()
		return nil
	})
	return bytes, err
}

// eachFile calls do for the files below dir. Those that go meanwhile are left out.
func eachFile(dir string, do func(path string, info fs.FileInfo) error) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			var info fs.FileInfo
			if info, err = entry.Info(); err == nil {
				err = do(path, info)
			}
		}
		if errors.Is(err, os.ErrNotExist) {
			return nil
		}
		return err
	})
}
