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

// deliveries measures a member that only acknowledges, beside NATS if that is installed. With -old it
// also measures a member whose handler appends one event, beside the other version.
func (b *bench) deliveries(ctx context.Context) (err error) {
	acknowledging := []system{{name: "edri", deliver: b.drain(b.cluster, b.cluster.Edri(), 0)}}
	appending := []system{{name: "edri", deliver: b.drain(b.cluster, b.cluster.Edri(), 1)}}
	if missing := b.needs("nats-server", "peers"); missing != nil {
		fmt.Printf("without NATS: %v\n", missing)
	} else {
		nats, err := b.startNATS()
		if err != nil {
			return err
		}
		defer nats.end()
		acknowledging = append(acknowledging, system{name: "NATS", deliver: b.load(nats, "deliver")})
	}
	if b.old != "" {
		dir := filepath.Join(b.dir, "old")
		if err := os.Mkdir(dir, 0o700); err != nil {
			return err
		}
		old, err := cluster.Start(ctx, cluster.Config{Dir: dir, Binaries: b.old, Nodes: b.nodes})
		if err != nil {
			return err
		}
		defer old.Close()
		program, err := b.programThatAppends(ctx, old)
		if err := errors.Join(err, old.WaitReady(ctx)); err != nil {
			return err
		}
		appending = append(appending, system{name: "old", deliver: b.drain(old, program, 1)})
	}
	of := func(s system) measurement { return s.deliver }
	if err := b.inTurn(ctx, "deliveries with acknowledgement", acknowledging, []int{manyCredits}, of); err != nil {
		return err
	}
	return b.inTurn(ctx, "deliveries whose handler appends an event", appending, []int{manyCredits}, of)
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
