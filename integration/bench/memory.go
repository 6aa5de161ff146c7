package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
)

// idle tells the memory of nodes that have stored nothing yet.
func (b *bench) idle(ctx context.Context) error {
	idle, err := b.memory()
	if err != nil {
		return err
	}
	fmt.Printf("idle, with an empty window: anonymous memory per node %s\n", mebibytes(idle))
	return tellIdle(ctx, side{name: "nothing stored", cluster: b.cluster})
}

// fullMemory tells the memory when -full events are stored, and under load beyond them.
func (b *bench) fullMemory(ctx context.Context) error {
	stored, err := b.fill(ctx)
	if err != nil {
		return err
	}
	filled, err := b.memory()
	if err != nil {
		return err
	}
	fmt.Printf("after %d events: anonymous memory per node %s\n", stored, mebibytes(filled))
	return b.observe(ctx, fmt.Sprintf("load by 1024 producers after %d events", stored),
		"bench", "append", "--producers", "1024", "--rounds", "1", "--duration", "15s")
}

// memory returns the largest anonymous resident memory of the nodes, in bytes;
// 0 where the system does not tell.
func (b *bench) memory() (int64, error) {
	var most int64
	for _, n := range b.cluster.Nodes() {
		rss, err := anonymous(n.Pid())
		if os.IsNotExist(err) {
			return 0, nil // not Linux
		}
		if err != nil {
			return 0, err
		}
		most = max(most, rss)
	}
	return most, nil
}

// watchMemory samples memory until the function that it returns is called, which
// returns the largest sample.
func (b *bench) watchMemory(ctx context.Context) func() int64 {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	var most int64
	wg.Go(func() {
		for timing.Sleep(ctx, 200*time.Millisecond) == nil {
			// The measurement notices a node that is gone.
			now, _ := b.memory()
			most = max(most, now)
		}
	})
	return func() int64 {
		cancel()
		wg.Wait()
		return most
	}
}

// anonymous reads RssAnon of a process.
func anonymous(pid int) (int64, error) {
	f, err := os.Open(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	for lines.Scan() {
		value, ok := strings.CutPrefix(lines.Text(), "RssAnon:")
		if !ok {
			continue
		}
		kib, err := strconv.ParseInt(strings.TrimSuffix(strings.TrimSpace(value), " kB"), 10, 64)
		return kib << 10, err
	}
	return 0, lines.Err()
}

func mebibytes(n int64) string { return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20)) }

// idleFor is how long idle nodes are watched.
const idleFor = 20 * time.Second

// tellIdle tells how much of a processor an idle leader takes.
func tellIdle(ctx context.Context, s side) error {
	leader, err := s.cluster.Leader(ctx)
	if err != nil {
		return err
	}
	before, err := processorTime(leader)
	if err != nil {
		return err
	}
	if err := timing.Sleep(ctx, idleFor); err != nil {
		return err
	}
	after, err := processorTime(leader)
	if err != nil {
		return err
	}
	fmt.Printf("%s: the idle leader takes %.2f %% of a processor\n", s.name, 100*(after-before).Seconds()/idleFor.Seconds())
	return nil
}

// mostMemory returns the most anonymous memory that a process had during some work.
func mostMemory(ctx context.Context, pid int, work func() error) (most int64, err error) {
	watching, stop := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for ; watching.Err() == nil; time.Sleep(10 * time.Millisecond) {
			now, _ := anonymous(pid) // the work notices a process that is gone
			most = max(most, now)
		}
	})
	err = work()
	stop()
	watcher.Wait()
	return most, err
}
