package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/internal/base/sample"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

const (
	// sinkTunnel reads all input and answers with the number of its bytes.
	sinkTunnel = schema.Tunnel[[]byte, int64]("bench.sink")
	// echoTunnel returns each message.
	echoTunnel = schema.Tunnel[[]byte, []byte]("bench.echo")
	// sourceTunnel sends messages until the tunnel is closed, or nearly as full as a kept tunnel may be.
	sourceTunnel = schema.Tunnel[[]byte, []byte]("bench.source")

	messageBytes   = 256
	sourceMessages = 200_000
	idleTunnels    = 10_000
)

// tunnels measures each figure on a cluster of its own, so that none pays for the history of another.
func (b *bench) tunnels(ctx context.Context) error {
	for i, measure := range []func(context.Context, *tunnelBench) error{
		b.liveRate, b.keptRate,
		func(ctx context.Context, t *tunnelBench) error { return idleTunnelMemory(ctx, t, false) },
		func(ctx context.Context, t *tunnelBench) error { return idleTunnelMemory(ctx, t, true) },
		b.tunnelPause, b.uploadMemory,
	} {
		c, err := b.another(ctx, fmt.Sprint("tunnels", i))
		if err == nil {
			err = withHandlers(ctx, c, measure)
		}
		if c != nil {
			err = errors.Join(err, c.Close())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// tunnelBench is a cluster whose tunnels are served, and a client for callers.
type tunnelBench struct {
	cluster *cluster.Cluster
	caller  *client.Client
}

// withHandlers runs a measurement while the handlers run. They have a client of their own.
func withHandlers(ctx context.Context, c *cluster.Cluster, measure func(context.Context, *tunnelBench) error) error {
	var clients [2]*client.Client
	for i := range clients {
		sdk, err := client.New(client.Config{Servers: c.URLs()})
		if err != nil {
			return err
		}
		defer sdk.Close()
		clients[i] = sdk
	}
	m, err := managers.New("tunnels", managers.Config{
		Concurrency: 64, Tunnels: 2 * idleTunnels, Timeout: time.Hour, Grace: time.Millisecond, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return err
	}
	managers.HandleTunnel(m, sinkTunnel, sink)
	managers.HandleTunnel(m, echoTunnel, echo)
	managers.HandleTunnel(m, sourceTunnel, source)
	managers.Handle(m, uploadType, readUpload)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ended := make(chan error, 1)
	go func() {
		defer cancel()
		ended <- m.Run(ctx, clients[0])
	}()
	for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
		if _, err := clients[1].Subscription(ctx, m.Name(), client.Linearizable); err == nil {
			break
		}
	}
	err = measure(ctx, &tunnelBench{cluster: c, caller: clients[1]})
	cancel()
	return errors.Join(err, <-ended)
}

func sink(_ context.Context, t *managers.Tunnel[[]byte, int64]) error {
	n, err := discard(t.Reader())
	if err != nil {
		return err
	}
	return t.Send(n)
}

func echo(_ context.Context, t *managers.Tunnel[[]byte, []byte]) error {
	for m, err := range t.Receive() {
		if err == nil {
			err = t.Send(m)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func source(_ context.Context, t *managers.Tunnel[[]byte, []byte]) error {
	for range sourceMessages {
		if err := t.Send(sample.Order(messageBytes)); err != nil {
			return err
		}
	}
	return nil
}

// keptRate compares the messages that callers get from kept tunnels with durable appends. A tunnel has
// many messages under way and a producer one. So it also compares with producers that keep the cluster busy.
func (b *bench) keptRate(ctx context.Context, t *tunnelBench) error {
	const busy = 1024
	rates := map[string][]float64{}
	for range b.rounds {
		for _, side := range []struct {
			name  string
			loops int
			loop  func(context.Context, int, *atomic.Int64) error
		}{{"appends", 1, t.appendLoop}, {"tunnels", 1, t.keptLoop}, {"appends", 64, t.appendLoop}, {"tunnels", 64, t.keptLoop}, {"appends", busy, t.appendLoop}} {
			rate, err := rateOf(ctx, side.loops, b.duration, side.loop)
			if err != nil {
				return fmt.Errorf("%d loops of %s: %w", side.loops, side.name, err)
			}
			name := fmt.Sprint(side.name, side.loops)
			rates[name] = append(rates[name], rate)
		}
	}
	most := middle(rates[fmt.Sprint("appends", busy)])
	for _, n := range []int{1, 64} {
		messages, appends := middle(rates[fmt.Sprint("tunnels", n)]), middle(rates[fmt.Sprint("appends", n)])
		fmt.Printf("%d kept tunnels, %d bytes: %.0f messages/s; to %d producers (%.0f appends/s) %.2f; to %d producers (%.0f) %.2f\n",
			n, messageBytes, messages, n, appends, messages/appends, busy, most, messages/most)
	}
	return nil
}

// rateOf runs loops for a time, and returns how much they counted in a second.
func rateOf(ctx context.Context, loops int, d time.Duration, loop func(context.Context, int, *atomic.Int64) error) (float64, error) {
	running, stop := context.WithCancelCause(ctx)
	var count atomic.Int64
	var all sync.WaitGroup
	began := time.Now()
	for i := range loops {
		all.Go(func() { stop(loop(running, i, &count)) })
	}
	_ = timing.Sleep(running, d)
	rate, err := float64(count.Load())/time.Since(began).Seconds(), context.Cause(running)
	stop(nil)
	all.Wait()
	return rate, err
}

func (t *tunnelBench) appendLoop(ctx context.Context, i int, count *atomic.Int64) error {
	stream := fmt.Sprint("bench/", i)
	for {
		if err := appendOne(ctx, t.caller, stream); err != nil {
			return err
		}
		count.Add(1)
	}
}

func appendOne(ctx context.Context, c *client.Client, stream string) error {
	_, err := c.Append(ctx, stream, event.ExpectAny, event.Event{Source: "/bench", Type: "bench.appended", Data: sample.Order(messageBytes)})
	return err
}

func (t *tunnelBench) keptLoop(ctx context.Context, _ int, count *atomic.Int64) error {
	for ctx.Err() == nil {
		// The tunnel outlives ctx, so that Close can stop its handler before the next measurement.
		tunnel, err := client.OpenTunnel(context.WithoutCancel(ctx), t.caller, sourceTunnel, nil, client.TunnelOptions{Kept: true})
		if err != nil {
			return err
		}
		for ctx.Err() == nil && err == nil {
			if _, err = tunnel.Next(); err == nil {
				count.Add(1)
			}
		}
		closed := tunnel.Close()
		if err == nil || errors.Is(err, io.EOF) {
			err = closed
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// idleTunnelMemory tells the memory of the largest node with tunnels that have each carried a message.
func idleTunnelMemory(ctx context.Context, t *tunnelBench, kept bool) error {
	nodes := bench{cluster: t.cluster}
	before, err := nodes.memory()
	if err != nil {
		return err
	}
	const openers = 100
	failed := make([]error, openers)
	var opening sync.WaitGroup
	for i := range openers {
		opening.Go(func() {
			for n := 0; n < idleTunnels/openers && failed[i] == nil; n++ {
				var tunnel *client.Tunnel[[]byte, []byte]
				if tunnel, failed[i] = client.OpenTunnel(ctx, t.caller, echoTunnel, nil, client.TunnelOptions{Kept: kept}); failed[i] == nil {
					failed[i] = roundTrip(tunnel)
				}
			}
		})
	}
	opening.Wait()
	if err := errors.Join(failed...); err != nil {
		return err
	}
	time.Sleep(2 * time.Second) // for the nodes to flush
	after, err := nodes.memory()
	fmt.Printf("%d idle %s tunnels: anonymous memory of the largest node %s; without them %s\n",
		idleTunnels, map[bool]string{false: "live", true: "kept"}[kept], mebibytes(after), mebibytes(before))
	return err
}

func roundTrip(t *client.Tunnel[[]byte, []byte]) error {
	if err := t.Send(sample.Order(messageBytes)); err != nil {
		return err
	}
	_, err := t.Next()
	return err
}

// tunnelPause kills the leader again and again. Each time it measures how long a round trip through a live
// tunnel takes that begins after the kill, and how long an append of another client takes.
func (b *bench) tunnelPause(ctx context.Context, t *tunnelBench) error {
	producer, err := client.New(client.Config{Servers: t.cluster.URLs()})
	if err != nil {
		return err
	}
	defer producer.Close()
	var pauses [2][]float64
	for range b.kills {
		took, err := pausesOfAKill(ctx, t.cluster, producer)
		if err != nil {
			return err
		}
		pauses[0], pauses[1] = append(pauses[0], took[0]), append(pauses[1], took[1])
	}
	appends, live := middle(pauses[0]), middle(pauses[1])
	fmt.Printf("pause after a SIGKILL of the leader, p50 of %d kills: live tunnel through it %.3fs, appends %.3fs; ratio %.2f\n", b.kills, live, appends, live/appends)
	return nil
}

// pausesOfAKill returns the seconds of an append and of a round trip. The tunnel's caller has joined at the leader.
func pausesOfAKill(ctx context.Context, c *cluster.Cluster, producer *client.Client) (took [2]float64, _ error) {
	leader, err := c.Leader(ctx)
	if err != nil {
		return took, err
	}
	caller, err := client.New(client.Config{Servers: append([]string{leader.URL()}, c.URLs()...)})
	if err != nil {
		return took, err
	}
	defer caller.Close()
	tunnel, err := client.OpenTunnel(ctx, caller, echoTunnel, nil)
	if err != nil {
		return took, err
	}
	sides := [2]func() error{func() error { return appendOne(ctx, producer, "bench/pause") }, func() error { return roundTrip(tunnel) }}
	if err := errors.Join(sides[0](), sides[1](), leader.Kill()); err != nil {
		return took, err
	}
	killed := time.Now()
	var failed [2]error
	var waiting sync.WaitGroup
	for i, side := range sides {
		waiting.Go(func() {
			failed[i] = side()
			took[i] = time.Since(killed).Seconds()
		})
	}
	waiting.Wait()
	return took, errors.Join(failed[0], failed[1], tunnel.Close(), leader.Start(), leader.WaitReady(ctx))
}
