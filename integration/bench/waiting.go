package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

// waitingRuns wait for a worker at one node with capBytes of memory. A worker then takes servedRuns, which
// are more than the leader keeps in memory.
const waitingRuns, servedRuns = 2_000_000, 20_000

// waiting measures a node's memory while runs without a worker pile up, and after its restart.
func (b *bench) waiting(ctx context.Context) (err error) {
	if inMemory(b.dir) {
		fmt.Printf("waiting is skipped: %s is in memory; name a folder on a disk with -dir\n", b.dir)
		return nil
	}
	group, refused := newMemoryGroup(capBytes)
	if refused != nil {
		fmt.Println("waiting is skipped: it cannot limit a node's memory:", refused)
		return nil
	}
	defer func() { err = errors.Join(err, group.remove()) }()
	one := *b
	one.nodes = 1
	node, err := one.another(ctx, "waiting", "--segment-bytes", "16MiB")
	if err != nil {
		return err
	}
	own := &bench{settings: one.settings, dir: filepath.Join(b.dir, "waiting"), cluster: node}
	defer func() { err = errors.Join(err, node.Close(), os.RemoveAll(own.dir)) }()
	if err := own.definePostponed(ctx); err != nil {
		return err
	}
	if err := own.inGroup(ctx, group, fmt.Sprintf("start %d runs without a worker", waitingRuns), startWaiting); err != nil {
		return err
	}
	return own.inGroup(ctx, group, fmt.Sprintf("restart, and serve %d of them", servedRuns), own.serveWaiting)
}

// inGroup restarts the node in a group, and prints its memory during a load.
func (b *bench) inGroup(ctx context.Context, group memoryGroup, what string, load func(context.Context, *client.Client) error) error {
	if err := b.restartIn(ctx, []memoryGroup{group}); err != nil {
		return err
	}
	c, err := client.New(client.Config{Servers: b.cluster.URLs()})
	if err != nil {
		return err
	}
	defer c.Close()
	peak := b.watchMemory(ctx)
	err = load(ctx, c)
	most := mebibytes(peak())
	if err != nil {
		return fmt.Errorf("%s, after %s of anonymous memory: %w", what, most, err)
	}
	fmt.Printf("%s, on a node with %s: anonymous memory at most %s\n", what, mebibytes(capBytes), most)
	return nil
}

func startWaiting(ctx context.Context, c *client.Client) error {
	starts := namedWrite{op: func(name string) client.Op {
		return client.StartRunOp(workflows.Start{ID: name, Type: postponed.Name()})
	}}
	return starts.fill(ctx, c, waitingRuns/fillOps)
}

func (b *bench) serveWaiting(ctx context.Context, c *client.Client) error {
	w, err := b.work(ctx, postponed)
	if err != nil {
		return err
	}
	served := 0
	for _, err = range c.Tail(ctx, client.Query{Type: workflows.HistoryPrefix + workflows.KindCompleted, From: 1}) {
		served++
		if err != nil || served == servedRuns {
			break
		}
	}
	return errors.Join(err, w.stop())
}
