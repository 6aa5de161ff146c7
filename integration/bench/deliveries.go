package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	measured "github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/integration/cluster"
)

// manyCredits is how many deliveries the member of the part deliveries has at a time.
const manyCredits = 256

// deliveries measures a member that only acknowledges, and a member whose handler appends one event.
func (b *bench) deliveries(ctx context.Context) error {
	if err := b.acknowledging(ctx); err != nil {
		return err
	}
	return b.appending(ctx)
}

func deliverOf(s system) measurement { return s.deliver }

// acknowledging compares with NATS if that is installed.
func (b *bench) acknowledging(ctx context.Context) error {
	systems := []system{{name: "edri", deliver: b.drain(b.cluster, b.cluster.Edri(), 0)}}
	if missing := b.needs("nats-server", "peers"); missing != nil {
		fmt.Printf("without NATS: %v\n", missing)
	} else {
		nats, err := b.startNATS()
		if err != nil {
			return err
		}
		defer nats.end()
		systems = append(systems, system{name: "NATS", deliver: b.load(nats, "deliver")})
	}
	return b.inTurn(ctx, "deliveries with acknowledgement", systems, []int{manyCredits}, deliverOf)
}

// appending compares with -old if that is set. Each version has a new cluster, so that their histories are alike.
func (b *bench) appending(ctx context.Context) error {
	var systems []system
	for _, version := range []struct{ name, binaries string }{{"edri", b.binaries}, {"old", b.old}} {
		if version.binaries == "" {
			continue
		}
		dir := filepath.Join(b.dir, "appending-"+version.name)
		if err := os.Mkdir(dir, 0o700); err != nil {
			return err
		}
		c, err := cluster.Start(ctx, cluster.Config{Dir: dir, Binaries: version.binaries, Nodes: b.nodes})
		if err != nil {
			return err
		}
		defer c.Close()
		program, err := b.programThatAppends(ctx, c)
		if err := errors.Join(err, c.WaitReady(ctx)); err != nil {
			return err
		}
		systems = append(systems, system{name: version.name, deliver: b.drain(c, program, 1)})
	}
	return b.inTurn(ctx, "deliveries whose handler appends an event", systems, []int{manyCredits}, deliverOf)
}

// programThatAppends returns the cluster's own command line if its benchmark has a handler that
// appends, else the command line of this version.
func (b *bench) programThatAppends(ctx context.Context, c *cluster.Cluster) (string, error) {
	help, err := exec.CommandContext(ctx, c.Edri(), "bench", "deliver", "--help").Output()
	if err != nil || bytes.Contains(help, []byte("--handler-appends")) {
		return c.Edri(), err
	}
	fmt.Printf("%s has no handler that appends: this version's client stands in, so only the nodes differ\n", c.Edri())
	return b.cluster.Edri(), nil
}

// drain measures, with a command line, deliveries whose handler appends so many events.
func (b *bench) drain(c *cluster.Cluster, program string, appends int) measurement {
	return func(ctx context.Context, credits int) (measured.Figure, error) {
		cmd := exec.CommandContext(ctx, program, "--server", strings.Join(c.URLs(), ","), "bench", "deliver", "--output", "json",
			"--credits", strconv.Itoa(credits), "--handler-appends", strconv.Itoa(appends), "--duration", b.duration.String(),
			"--warmup", "100ms", "--append-duration", "300ms", "--live-duration", "100ms")
		cmd.Stderr = os.Stderr
		out, err := cmd.Output()
		if err != nil {
			return measured.Figure{}, fmt.Errorf("run edri bench deliver: %w", err)
		}
		var report measured.DeliverReport
		if err := json.Unmarshal(out, &report); err != nil {
			return measured.Figure{}, fmt.Errorf("read report: %w", err)
		}
		drained := report.Drains[0]
		if drained.Refused > 0 {
			return measured.Figure{}, fmt.Errorf("%d acknowledgements were refused", drained.Refused)
		}
		return measured.Figure{PerSecond: drained.PerSecond}, nil
	}
}
