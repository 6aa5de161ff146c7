package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	measured "github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/workflows"
)

const (
	// capBytes is a node's memory, with the page cache. Its state is capFactor times as large.
	capBytes, capFactor = 192 << 20, 4
	// capWarmup lets the page cache fill, and the flushes reach their usual size.
	capWarmup = 3 * time.Second
	// fillOps are in each commit that fills the state.
	fillOps = 250
)

// postponed is a workflow whose runs are delayed, or wait for a worker.
var postponed = workflows.Define("bench-postponed", 1, func(workflows.Context, struct{}) (struct{}, error) {
	return struct{}{}, nil
})

// namedWrite is a kind of write that adds a row by its name to the state.
type namedWrite struct {
	what  string
	bytes int64 // about how much the state grows by each
	op    func(name string) client.Op
}

var namedWrites = []namedWrite{
	{"puts", 400, func(name string) client.Op {
		return client.PutKeyOp("default", name, randomValue(), client.PutOptions{})
	}},
	{"appends to new streams", 160, func(name string) client.Op {
		return client.AppendOp("order/"+name, 0, event.Event{Source: "/bench", Type: "bench.placed"})
	}},
	{"starts of runs", 900, func(name string) client.Op {
		return client.StartRunOp(workflows.Start{ID: name, Type: postponed.Name(), Delay: 24 * time.Hour})
	}},
}

// nameAt returns a name of a UUID's length. Names sort by their places.
func nameAt(place uint32) string {
	return fmt.Sprintf("%08x-%016x-%010x", place, rand.Uint64(), rand.Uint64()>>24)
}

// capped compares writes with random names on nodes whose state is four times their memory with the
// same writes on nodes that have all of the state in memory.
func (b *bench) capped(ctx context.Context) (err error) {
	if inMemory(b.dir) {
		fmt.Printf("capped is skipped: %s is in memory; name a folder on a disk with -dir\n", b.dir)
		return nil
	}
	var groups []memoryGroup
	for range b.nodes {
		group, refused := newMemoryGroup(capBytes)
		if refused != nil {
			fmt.Println("capped is skipped: it cannot limit a node's memory:", refused)
			return nil
		}
		defer func() { err = errors.Join(err, group.remove()) }()
		groups = append(groups, group)
	}
	if err := b.cappedEtcd(ctx); err != nil {
		return fmt.Errorf("etcd: %w", err)
	}
	first := *b
	first.nodes = 1 // the others copy its state, which is faster
	// With small segments, little of the filling's work is left for later.
	nodes, err := first.another(ctx, "capped", "--segment-bytes", "16MiB")
	if err != nil {
		return err
	}
	own := &bench{settings: b.settings, dir: filepath.Join(b.dir, "capped"), cluster: nodes}
	defer func() { err = errors.Join(err, nodes.Close(), os.RemoveAll(own.dir)) }()
	if err := own.fillState(ctx); err != nil {
		return err
	}
	if err := own.joinOthers(ctx); err != nil {
		return err
	}
	return own.compareCapped(ctx, groups)
}

// joinOthers adds nodes to the first, and waits until all of them vote.
func (b *bench) joinOthers(ctx context.Context) error {
	if err := b.cluster.AllowGrowth(ctx); err != nil {
		return err
	}
	for range b.nodes - 1 {
		n, err := b.cluster.Join()
		if err == nil {
			err = n.WaitReady(ctx)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (b *bench) compareCapped(ctx context.Context, groups []memoryGroup) error {
	ratios := make([][]float64, len(namedWrites))
	for range b.rounds {
		spare, err := b.writeNames(ctx, "memory to spare", nil)
		if err != nil {
			return err
		}
		capped, err := b.writeNames(ctx, mebibytes(capBytes)+" of memory", groups)
		if err != nil {
			return err
		}
		for i := range ratios {
			ratios[i] = append(ratios[i], capped[i]/spare[i])
		}
	}
	for i, w := range namedWrites {
		fmt.Printf("%s with a state of %d times the memory: %.2f of the rate; median of %d rounds\n", w.what, capFactor, middle(ratios[i]), b.rounds)
	}
	return nil
}

// definePostponed leaves the workflow without a worker.
func (b *bench) definePostponed(ctx context.Context) error {
	w, err := b.work(ctx, postponed)
	if err != nil {
		return err
	}
	err = until(ctx, func() (bool, error) {
		known, err := w.client.Definitions(ctx)
		return len(known) > 0, err
	})
	return errors.Join(err, w.stop())
}

// fillState gives each kind of write an equal share of the state.
func (b *bench) fillState(ctx context.Context) error {
	if err := b.definePostponed(ctx); err != nil {
		return err
	}
	c, err := client.New(client.Config{Servers: b.cluster.URLs()})
	if err != nil {
		return err
	}
	defer c.Close()
	var size int64
	for i, w := range namedWrites {
		names := 0
		for wanted := int64(i+1) * capFactor * capBytes / int64(len(namedWrites)); size < wanted; {
			commits := max(int((wanted-size)/w.bytes/fillOps), 100)
			names += commits * fillOps
			if err := w.fill(ctx, c, commits); err != nil {
				return fmt.Errorf("fill the state by %s: %w", w.what, err)
			}
			if _, size, err = stateFile(b.cluster.Nodes()[0]); err != nil {
				return err
			}
		}
		fmt.Printf("after %d %s the state has %s\n", names, w.what, mebibytes(size))
	}
	return nil
}

// fill makes one pass over all names. It goes in their order, which is faster.
func (w namedWrite) fill(ctx context.Context, c *client.Client, commits int) error {
	step := math.MaxUint32 / uint32(commits)
	return eachBy(8, commits, func(n int64) error {
		ops := make([]client.Op, fillOps)
		for i := range ops {
			ops[i] = w.op(nameAt(uint32(n-1)*step + rand.Uint32N(step)))
		}
		ctx, cancel := context.WithTimeout(ctx, 5*time.Minute) // the kernel may have killed the node for lack of memory
		defer cancel()
		_, err := c.Commit(ctx, ops...)
		return err
	})
}

func stateFile(n *cluster.Node) (path string, size int64, err error) {
	err = eachFile(n.DataDir, func(file string, info fs.FileInfo) error {
		if info.Name() == "state.db" {
			path, size = file, info.Size()
		}
		return nil
	})
	return path, size, err
}

// restartIn starts each node again in its group. Without groups, the nodes' states are read into memory.
func (b *bench) restartIn(ctx context.Context, groups []memoryGroup) error {
	if err := b.cluster.KillAll(); err != nil {
		return err
	}
	for _, n := range b.cluster.Nodes() {
		// A cached page counts for the group that read it first.
		if err := eachFile(n.DataDir, func(path string, _ fs.FileInfo) error { return evict(path) }); err != nil {
			return err
		}
		path, _, err := stateFile(n)
		if err == nil && groups == nil {
			err = preload(path)
		}
		if err != nil {
			return err
		}
	}
	for i, n := range b.cluster.Nodes() {
		err := n.Start()
		if err == nil && groups != nil {
			// A node reads its limit once, at its start, and the move takes a while.
			err = errors.Join(n.Pause(), groups[i].add(n.Pid()), n.Resume())
		}
		if err != nil {
			return err
		}
	}
	return b.cluster.WaitReady(ctx)
}

// writeNames returns the rate of each kind of write, after restartIn.
func (b *bench) writeNames(ctx context.Context, memory string, groups []memoryGroup) (rates []float64, err error) {
	if err := b.restartIn(ctx, groups); err != nil {
		return nil, err
	}
	c, err := client.New(client.Config{Servers: b.cluster.URLs()})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	for _, w := range namedWrites {
		f, err := b.watched(ctx, w.what+" with "+memory, func() (measured.Figure, error) {
			return measured.Loop(ctx, scatteredClients, capWarmup, b.duration, func(ctx context.Context, _, _ int) error {
				_, err := c.Commit(ctx, w.op(nameAt(rand.Uint32())))
				return err
			})
		})
		if err != nil {
			return nil, err
		}
		rates = append(rates, f.PerSecond)
	}
	return rates, nil
}

// watched runs a load, and prints its figure with the elections and the nodes' memory.
func (b *bench) watched(ctx context.Context, what string, load func() (measured.Figure, error)) (measured.Figure, error) {
	before, err := b.term(ctx)
	if err != nil {
		return measured.Figure{}, err
	}
	peak := b.watchMemory(ctx)
	f, err := load()
	most := peak()
	for _, n := range b.cluster.Nodes() {
		if !n.Running() {
			err = errors.Join(err, fmt.Errorf("%s has ended, after %s of anonymous memory", n.Name, mebibytes(most)))
		}
	}
	if err != nil {
		return f, fmt.Errorf("%s: %w", what, err)
	}
	after, err := b.term(ctx)
	if err != nil {
		return f, err
	}
	fmt.Printf("%s: %.0f/s, p99 %v; %d elections; anonymous memory per node at most %s\n",
		what, f.PerSecond, f.P99.Round(time.Millisecond), after-before, mebibytes(most))
	return f, nil
}
