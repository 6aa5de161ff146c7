package main

import (
	"context"
	"fmt"
	"strconv"

	measured "github.com/edri-io/edri/bench"
)

const (
	// largeBytes is the size of each large event's data. The command peers sends as much.
	largeBytes     = 16 << 10
	largeProducers = 64
)

// largeEvents compares durable appends of large events with those of NATS.
func (b *bench) largeEvents(ctx context.Context) error {
	if err := b.needs("nats-server", "peers"); err != nil {
		return err
	}
	nats, err := b.startNATSAs("large")
	if err != nil {
		return err
	}
	defer nats.end()
	nats.name = "nats"
	systems := []system{{name: "edri", append: b.appendLarge}, {name: "NATS", append: b.load(nats, "large")}}
	return b.inTurn(ctx, "durable appends of 16 KiB", systems, []int{largeProducers}, func(s system) measurement { return s.append })
}

func (b *bench) appendLarge(ctx context.Context, clients int) (measured.Figure, error) {
	var report measured.AppendReport
	err := b.report(ctx, &report, "bench", "append", "--producers", strconv.Itoa(clients), "--rounds", "1",
		"--duration", b.duration.String(), "--event-bytes", strconv.Itoa(largeBytes))
	if err != nil {
		return measured.Figure{}, err
	}
	level := report.Levels[0]
	if level.Errors > 0 {
		return measured.Figure{}, fmt.Errorf("%d appends failed, the first: %s", level.Errors, level.FirstError)
	}
	return level.Append, nil
}
