package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/integration/bench/internal/delay"
	"github.com/edri-io/edri/integration/bench/internal/spaced"
)

const (
	// warmup is that of edri bench.
	warmup = 500 * time.Millisecond
	// setupTime bounds how long servers may take until they serve.
	setupTime = 30 * time.Second
	// maxConnections are shared by the clients.
	maxConnections = 8
	// eventBytes and largeBytes are the sizes of the events' data.
	eventBytes, largeBytes = 256, 16 << 10
)

// load does one kind of work on a server.
type load func(ctx context.Context, servers []string, clients int, duration time.Duration) (bench.Figure, error)

// call makes a client's call number n.
type call = func(ctx context.Context, client, n int) error

// loop has clients repeat a call.
type loop func(ctx context.Context, clients int, duration time.Duration, do call) (bench.Figure, error)

func closedLoop(ctx context.Context, clients int, duration time.Duration, do call) (bench.Figure, error) {
	return bench.Loop(ctx, clients, warmup, duration, do)
}

// spacedLoop measures only the median latency, of calls at random times.
func spacedLoop(ctx context.Context, clients int, duration time.Duration, do call) (bench.Figure, error) {
	if _, err := spaced.Median(ctx, clients, 0, spaced.Timed(do)); err != nil { // opens the connections
		return bench.Figure{}, err
	}
	median, err := spaced.Median(ctx, clients, duration, spaced.Timed(do))
	return bench.Figure{P50: median}, err
}

var loads = map[string]load{
	"nats append":  natsAppend(closedLoop, eventBytes),
	"nats large":   natsAppend(closedLoop, largeBytes),
	"nats deliver": natsDeliver,
	"nats objects": natsObjects,
	"etcd append":  etcdLoad(closedLoop, etcdPut),
	"etcd get":     etcdLoad(closedLoop, etcdGet),

	"nats spaced-append": natsAppend(spacedLoop, eventBytes),
	"etcd spaced-append": etcdLoad(spacedLoop, etcdPut),
	"etcd spaced-get":    etcdLoad(spacedLoop, etcdGet),

	"etcd scattered":      etcdScattered,
	"etcd watch-leader":   etcdWatch(delay.Leader),
	"etcd watch-follower": etcdWatch(delay.Follower),

	"dbos workflow": dbosWorkflow,
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "peers:", err)
		stop()
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	if len(args) != 5 || loads[args[0]+" "+args[1]] == nil {
		return errors.New("usage: peers nats|etcd append|get|spaced-append|spaced-get|large|objects|deliver|scattered|watch-leader|watch-follower HOST:PORT,... CLIENTS DURATION, or peers dbos workflow POSTGRES-URL CLIENTS DURATION")
	}
	clients, err := strconv.Atoi(args[3])
	if err != nil || clients < 1 {
		return fmt.Errorf("clients: %q is no positive number", args[3])
	}
	duration, err := time.ParseDuration(args[4])
	if err != nil {
		return err
	}
	figure, err := loads[args[0]+" "+args[1]](ctx, strings.Split(args[2], ","), clients, duration)
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(figure)
}

// soon repeats a call while servers that have just started refuse it.
func soon(ctx context.Context, do func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, setupTime)
	defer cancel()
	for {
		attempt, end := context.WithTimeout(ctx, 5*time.Second)
		err := do(attempt)
		end()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(100 * time.Millisecond):
		}
	}
}
