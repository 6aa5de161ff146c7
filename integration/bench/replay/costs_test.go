package main

import (
	"context"
	"fmt"
	"math"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/poison"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/servertest"
	"github.com/edri-io/edri/workflows"
)

// counts are what every node does for a piece of work.
type counts struct{ commits, rowsRead, rowsWritten uint64 }

// allocations are those of apply, and those of the node, the client and the worker together.
type allocations struct{ apply, all uint64 }

// work makes one piece, and returns the position of its last event if that may still come.
type work func() event.Position

// pieces is how often the work is done. The node's periodic commits and timers disturb only a few pieces.
const pieces = 41

// Times are too noisy for a test, but counts are not. Raise a number only in a commit that says why.
func TestWorkCostsNoMoreThanBefore(t *testing.T) {
	poison.Disable()
	for _, c := range []struct {
		name    string
		prepare func(*testing.T, *client.Client) work
		counts  counts
		allocs  allocations
	}{
		{"append", appending, counts{commits: 1, rowsRead: 2, rowsWritten: 4}, allocations{apply: 25, all: 413}},
		{"append and delivery with an effect", delivering, counts{commits: 3, rowsRead: 9, rowsWritten: 8}, allocations{apply: 43, all: 595}},
		{"run of three steps", running, counts{commits: 5, rowsRead: 26, rowsWritten: 28}, allocations{apply: 166, all: 1645}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var ends []uint64
			var got counts
			var allocs allocations
			dir := t.TempDir()
			if !t.Run("record", func(t *testing.T) { ends, allocs.all = record(t, dir, c.prepare) }) {
				return
			}
			got, allocs.apply = count(t, dir, ends)
			if got != c.counts {
				t.Errorf("got %+v, want %+v", got, c.counts)
			}
			t.Logf("allocations: %+v", allocs)
			if !isInstrumented() && (allocs.apply > c.allocs.apply*11/10 || allocs.all > c.allocs.all*11/10) {
				t.Errorf("got the allocations %+v, want at most 10%% more than %+v", allocs, c.allocs)
			}
		})
	}
}

// record does the work on a node. It returns the last Raft index of each piece, and the fewest allocations of a piece,
// which include those of one call for the status.
func record(t *testing.T, dir string, prepare func(*testing.T, *client.Client) work) (ends []uint64, fewest uint64) {
	c, err := client.New(client.Config{Servers: []string{servertest.Node(t, map[string]string{"data-dir": dir})}})
	must(t, err)
	t.Cleanup(func() { c.Close() })
	pause := time.Millisecond // grows until one call for the status is enough
	reach := func(position event.Position) uint64 {
		for ; pause < 500*time.Millisecond; pause += time.Millisecond {
			time.Sleep(pause)
			status, err := c.Status(t.Context())
			must(t, err)
			if status.LastPosition >= position && status.FeatureLevel == core.FeatureLevel {
				return status.AppliedIndex
			}
		}
		t.Fatalf("the node does not reach position %d", position)
		return 0
	}
	reach(0)
	do, fewest := prepare(t, c), math.MaxUint64
	for range pieces {
		before := mallocs()
		ends = append(ends, reach(do()))
		fewest = min(fewest, mallocs()-before)
	}
	return ends, fewest
}

// count applies the recorded entries again. It returns the most frequent counts of a piece, and its median allocations.
func count(t *testing.T, dir string, ends []uint64) (usual counts, allocs uint64) {
	entries, err := readCommands(filepath.Join(dir, "raft"))
	must(t, err)
	state, err := openState(t.TempDir())
	must(t, err)
	defer state.Close()
	frequency, allocated := map[counts]int{}, []uint64{}
	for _, end := range ends {
		var c counts
		read, written := state.RowCounts()
		before := mallocs()
		for ; len(entries) > 0 && entries[0].Index <= end; entries = entries[1:] {
			outcomes, err := state.Apply(entries[0].Index, entries[0].Term, entries[0].Data)
			must(t, err)
			c.commits += uint64(len(outcomes))
		}
		state.Publish() // once, so that the counts do not depend on how the leader has filled its entries
		state.Notify()
		allocated = append(allocated, mallocs()-before)
		c.rowsRead, c.rowsWritten = state.RowCounts()
		c.rowsRead, c.rowsWritten = c.rowsRead-read, c.rowsWritten-written
		frequency[c]++
		if frequency[c] > frequency[usual] {
			usual = c
		}
	}
	t.Logf("pieces by their counts: %v", frequency)
	slices.Sort(allocated)
	return usual, allocated[pieces/2]
}

func appending(t *testing.T, c *client.Client) work {
	n := 0
	return func() event.Position {
		n++
		e := event.Event{ID: fmt.Sprint(n), Source: "/shop", Type: "placed", Data: []byte(`{"total":70}`)}
		appended, err := c.Append(t.Context(), "order/"+e.ID, event.ExpectAny, e)
		must(t, err)
		return appended.Position
	}
}

func delivering(t *testing.T, c *client.Client) work {
	placed := event.Subscription{Name: "billing", Filter: event.Filter{Exact: map[string]string{"type": "placed"}}}
	_, err := c.CreateSubscription(t.Context(), placed, managers.Start{})
	must(t, err)
	bill := func(_ context.Context, d managers.Delivery) managers.Settlement {
		billed := managers.Append{Stream: d.Stream, Expected: event.ExpectAny, Event: event.Event{ID: d.ID, Source: "/billing", Type: "billed"}}
		return managers.Settlement{Effects: managers.Effects{Appends: []managers.Append{billed}}}
	}
	inBackground(t, func() error { return c.Consume(t.Context(), placed.Name, managers.Consumer{Handle: bill}) })
	place := appending(t, c)
	return func() event.Position { return place() + 1 }
}

func running(t *testing.T, c *client.Client) work {
	add := workflows.NewStep("add", func(_ context.Context, n int) (int, error) { return n + 1, nil })
	flow := workflows.Define("three", 1, func(ctx workflows.Context, n int) (_ int, err error) {
		for i := 0; i < 3 && err == nil; i++ {
			n, err = add.Do(ctx, n)
		}
		return n, err
	})
	runner, err := workflows.NewRunner(workflows.Config{}, flow)
	must(t, err)
	inBackground(t, func() error { return runner.Run(t.Context(), c) })
	return func() event.Position {
		run, err := flow.Start(t.Context(), c, 0)
		must(t, err)
		_, err = run.Result(t.Context())
		must(t, err)
		return 0
	}
}

func inBackground(t *testing.T, serve func() error) {
	var serving sync.WaitGroup
	t.Cleanup(serving.Wait)
	serving.Go(func() {
		if err := serve(); t.Context().Err() == nil {
			t.Errorf("the worker has ended: %v", err)
		}
	})
}

// isInstrumented reports whether the compiler has added code that changes the allocations.
func isInstrumented() bool {
	info, ok := debug.ReadBuildInfo()
	return testing.CoverMode() != "" || ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

func mallocs() uint64 {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats.Mallocs
}

func must(t *testing.T, err error) {
	if err != nil {
		t.Helper()
		t.Fatal(err)
	}
}
