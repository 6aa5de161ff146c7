package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/edri-io/edri/integration/cluster"
)

const runsOfRound = 5000

// runs compares the processor time that the nodes take for a run of three steps with that of the version -old. Each
// version has the worker and the client of its own library, because these decide which commits a run makes.
func (b *bench) runs(ctx context.Context) error {
	if b.old == "" || b.oldSDK == "" {
		return errors.New("name the other version with both -old and -old-sdk")
	}
	file, err := filepath.Abs("integration/bench/internal/threesteps/main.go")
	if err != nil {
		return err
	}
	var programs [2]string
	for i, source := range []string{filepath.Join(b.oldSDK, ".."), "."} {
		if programs[i], err = b.build(ctx, source, file); err != nil {
			return err
		}
	}
	return b.withBothVersions(ctx, func(both [2]*cluster.Cluster) error {
		var micros [2][]float64
		var ratios []float64
		for round := range b.rounds {
			for i := range both {
				i ^= round % 2
				took, err := timeOfRun(ctx, both[i], programs[i])
				if err != nil {
					return err
				}
				micros[i] = append(micros[i], took.Seconds()*1e6)
			}
			ratios = append(ratios, micros[1][round]/micros[0][round])
		}
		_, old, _ := medianWithin(micros[0])
		_, today, _ := medianWithin(micros[1])
		low, _, high := medianWithin(ratios)
		fmt.Printf("the nodes' processor time for a Go run, 64 in flight: %.0f µs ÷ %.0f µs = %.3f (medians of %d rounds; likely %.2f to %.2f)\n",
			today, old, today/old, b.rounds, low, high)
		return nil
	})
}

// timeOfRun returns the nodes' processor time for one of the program's runs, until all nodes have flushed them.
func timeOfRun(ctx context.Context, c *cluster.Cluster, program string) (time.Duration, error) {
	before, err := processorTime(c.Nodes()...)
	if err != nil {
		return 0, err
	}
	cmd := exec.CommandContext(ctx, program, "-servers", strings.Join(c.URLs(), ","), "-runs", fmt.Sprint(runsOfRound))
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return 0, err
	}
	if err := waitFlushed(ctx, c); err != nil {
		return 0, err
	}
	after, err := processorTime(c.Nodes()...)
	return (after - before) / runsOfRound, err
}

// waitFlushed waits until each node has written to its state all that the leader has applied by now.
func waitFlushed(ctx context.Context, c *cluster.Cluster) error {
	leader, err := c.Leader(ctx)
	if err != nil {
		return err
	}
	goal, err := leader.Status(ctx)
	for _, n := range c.Nodes() {
		if err != nil {
			return err
		}
		err = until(ctx, func() (bool, error) {
			status, err := n.Status(ctx)
			return status.DurableIndex >= goal.AppliedIndex, err
		})
	}
	return err
}
