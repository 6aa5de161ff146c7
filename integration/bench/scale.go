package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/bench/internal/scale"
	"github.com/edri-io/edri/integration/cluster"
)

const (
	// mostGrowth is the goal for the cost of ten times the work.
	mostGrowth = 12
	// leastTime replaces a smaller time in a ratio, because the start of a process varies by as much.
	leastTime = 20 * time.Millisecond
	// leastHeld is the growth of memory below which a garbage collector's reserve explains it.
	leastHeld = 40 << 20
	// usualCommands is the usual size of a case that runs a command for each item. Fewer commands vary too much for a ratio.
	usualCommands = 20
)

// scaleRow is a case through one interface, at the usual size and at ten times that size.
type scaleRow struct {
	scale.Case
	via   string
	title string
	usual int // number of stored items
	bytes int // of the data at the usual size
	costs [2]scaleCost
}

// scaleCost has the processor time and the peak memory of the node and of the client.
type scaleCost struct {
	node, client           time.Duration
	nodeBytes, clientBytes int64
}

// least returns the better of each figure. Other load on the machine only ever adds to a figure.
func (c scaleCost) least(other scaleCost) scaleCost {
	if c == (scaleCost{}) {
		return other
	}
	return scaleCost{min(c.node, other.node), min(c.client, other.client), min(c.nodeBytes, other.nodeBytes), min(c.clientBytes, other.clientBytes)}
}

func (r *scaleRow) growth() float64 {
	usual, large := r.costs[0], r.costs[1]
	return float64(large.node+large.client) / float64(max(usual.node+usual.client, leastTime))
}

// gaps names the goals that the row misses.
func (r *scaleRow) gaps() (gaps []string) {
	if r.growth() > mostGrowth {
		gaps = append(gaps, "SLOW")
	}
	usual, large := r.costs[0], r.costs[1]
	held := max(int64(r.bytes)*9/2, leastHeld) // half of the added data
	if r.Share == 0 && large.nodeBytes-usual.nodeBytes > held {
		gaps = append(gaps, "NODE HOLDS THE DATA")
	}
	if r.Share == 0 && large.clientBytes-usual.clientBytes > held {
		gaps = append(gaps, "CLIENT HOLDS THE DATA")
	}
	return gaps
}

func (r *scaleRow) hasGap() bool { return len(r.gaps()) > 0 }

// scaleRows returns the rows of a feature whose titles match.
func scaleRows(f scale.Feature, wanted *regexp.Regexp) (rows []*scaleRow) {
	for _, c := range f.Cases {
		has := map[string]bool{
			"Go": c.Go != nil, "Python": c.SDKs, "TypeScript": c.SDKs, "HTTP": c.HTTP != nil, "command": c.Command != "", "console": c.Page != "",
		}
		for _, via := range []string{"Go", "Python", "TypeScript", "HTTP", "command", "console"} {
			if title := f.Name + "/" + c.Name + "/" + via; has[via] && wanted.MatchString(title) {
				rows = append(rows, &scaleRow{Case: c, via: via, title: title, usual: f.Usual, bytes: f.Usual * f.Bytes})
			}
		}
	}
	return rows
}

// scale measures each case at two sizes. It repeats the cases that miss a goal, for at most -rounds.
func (b *bench) scale(ctx context.Context) error {
	wanted, err := regexp.Compile(b.cases)
	if err != nil {
		return fmt.Errorf("-cases: %w", err)
	}
	if !slices.ContainsFunc(scale.Features, func(f scale.Feature) bool { return len(scaleRows(f, wanted)) > 0 }) {
		return fmt.Errorf("-cases %s matches no case; the cases have names such as keys/list/Python", b.cases)
	}
	s, err := b.newScaleBench(ctx)
	if err != nil {
		return err
	}
	const columns = "%-32s %7v  %13v  %13v  %6v  %9v  %10v  %s\n"
	fmt.Printf(columns, "usual size, then ten times that", "items", "node ms", "client ms", "growth", "node MiB", "client MiB", "")
	for _, f := range scale.Features {
		rows := scaleRows(f, wanted)
		open := slices.Clone(rows)
		for round := 0; round < b.rounds && len(open) > 0; round++ {
			for size := range 2 {
				if err := s.measure(ctx, f, open, size); err != nil {
					return err
				}
			}
			open = slices.DeleteFunc(open, func(r *scaleRow) bool { return !r.hasGap() })
		}
		for _, r := range rows {
			usual, large := r.costs[0], r.costs[1]
			fmt.Printf(columns, r.title, r.items(f.Usual),
				fmt.Sprintf("%5d %6d", usual.node.Milliseconds(), large.node.Milliseconds()),
				fmt.Sprintf("%5d %6d", usual.client.Milliseconds(), large.client.Milliseconds()),
				fmt.Sprintf("%.1f", r.growth()),
				fmt.Sprintf("%4d %4d", usual.nodeBytes>>20, large.nodeBytes>>20),
				fmt.Sprintf("%4d %4d", usual.clientBytes>>20, large.clientBytes>>20), strings.Join(r.gaps(), ", "))
		}
	}
	return nil
}

// repeats reports whether the row runs a command for each item.
func (r *scaleRow) repeats() bool { return r.via == "command" && strings.Contains(r.Command, "$i") }

// items returns the number of the row's items, for a number of stored items.
func (r *scaleRow) items(stored int) int {
	if r.repeats() {
		return stored / r.usual * usualCommands
	}
	return stored / max(r.Share, 1)
}

// measure runs the rows on a new node. size is 0 for the usual size, and 1 for ten times that size.
func (s *scaleBench) measure(ctx context.Context, f scale.Feature, rows []*scaleRow, size int) (err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	nodes, err := s.another(ctx, "scale", "--push-allow", "127.0.0.1")
	if err != nil {
		return err
	}
	dir := filepath.Join(s.dir, "scale")
	defer func() { err = errors.Join(err, nodes.Close(), os.RemoveAll(dir)) }()
	c, err := client.New(client.Config{Servers: nodes.URLs()})
	if err != nil {
		return err
	}
	defer c.Close()
	node := nodes.Nodes()[0]
	stored := scale.Job{Client: c, URL: node.URL(), Name: "stored", N: f.Usual * (1 + 9*size), File: filepath.Join(dir, "stored")}
	if f.Linked {
		other, err := s.another(ctx, "scale/other")
		if err != nil {
			return err
		}
		defer other.Close()
		stored.Other = other.URLs()[0]
	}
	if err := fillAndRestart(ctx, f, stored, node); err != nil {
		return fmt.Errorf("fill %s: %w", f.Name, err)
	}
	if f.Serve != nil {
		ended := make(chan error)
		go func() { ended <- f.Serve(stored, ctx) }()
		defer func() { cancel(); err = errors.Join(err, <-ended) }()
	}
	for _, r := range rows {
		job := stored
		if r.Share > 0 {
			job.Name, job.N = strings.ToLower(r.Name+"-"+r.via), r.items(stored.N)
			job.File = filepath.Join(dir, job.Name)
		}
		cost, err := s.costOf(ctx, r, job, node)
		if err != nil {
			return fmt.Errorf("%s with %d items: %w", r.title, job.N, err)
		}
		r.costs[size] = r.costs[size].least(cost)
	}
	return nil
}

// fillAndRestart leaves a node that has written its data, and has freed the memory that it needed for that.
func fillAndRestart(ctx context.Context, f scale.Feature, job scale.Job, node *cluster.Node) error {
	if f.Fill == nil {
		return nil
	}
	if err := f.Fill(job, ctx); err != nil {
		return err
	}
	if _, err := node.Terminate(ctx); err != nil {
		return err
	}
	if err := node.Start(); err != nil {
		return err
	}
	return node.WaitReady(ctx)
}
