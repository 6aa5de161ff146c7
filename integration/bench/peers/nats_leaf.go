package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/edri-io/edri/bench"
)

const (
	// leafDomain is the JetStream domain of the leaf nodes, as the benchmark configures them.
	leafDomain = "leaf"
	// leafBacklog is how many messages a sourcing stream catches up with.
	leafBacklog = 50_000
)

// sourced is a stream at the leaf nodes, and its copy at the hub.
type sourced struct {
	*natsStream
	hub  jetstream.JetStream
	copy jetstream.Stream
}

// withLeaf makes a stream at the leaf nodes, calls measure, and deletes the stream and its copy.
// The first half of the servers are the leaf nodes, and the others are the hub.
func withLeaf(ctx context.Context, servers []string, measure func(*sourced) (bench.Figure, error)) (bench.Figure, error) {
	name := fmt.Sprintf("leaf%d", time.Now().UnixNano())
	stream, err := openNATS(ctx, servers[:len(servers)/2], name, maxConnections)
	if err != nil {
		return bench.Figure{}, err
	}
	defer stream.close()
	c, hub, err := dialNATS(servers[len(servers)/2:]...)
	if err != nil {
		return bench.Figure{}, err
	}
	defer c.Close()
	figure, err := measure(&sourced{natsStream: stream, hub: hub})
	if err != nil {
		return figure, err
	}
	return figure, errors.Join(hub.DeleteStream(ctx, name+"-copy"), stream.connections[0].DeleteStream(ctx, name))
}

// source makes the copy, and returns its length when the first message has arrived.
func (s *sourced) source(ctx context.Context) (uint64, error) {
	err := soon(ctx, func(ctx context.Context) (err error) {
		s.copy, err = s.hub.CreateOrUpdateStream(ctx, jetstream.StreamConfig{
			Name: s.name + "-copy", Storage: jetstream.FileStorage, Replicas: replicas,
			Sources: []*jetstream.StreamSource{{Name: s.name, Domain: leafDomain}},
		})
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("make the stream that sources: %w", err)
	}
	return s.await(ctx, 1)
}

// await waits until the copy has at least so many messages, and returns their number.
func (s *sourced) await(ctx context.Context, least uint64) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*setupTime)
	defer cancel()
	for {
		info, err := s.copy.Info(ctx)
		if err != nil {
			return 0, fmt.Errorf("wait for %d messages in the copy: %w", least, err)
		}
		if info.State.Msgs >= least {
			return info.State.Msgs, nil
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// natsCopy measures the messages that arrive at the hub while clients publish at the leaf nodes.
func natsCopy(ctx context.Context, servers []string, clients int, duration time.Duration) (bench.Figure, error) {
	return withLeaf(ctx, servers, func(s *sourced) (bench.Figure, error) {
		publish := s.publish(eventBytes)
		if err := publish(ctx, 0, 0); err != nil {
			return bench.Figure{}, err
		}
		if _, err := s.source(ctx); err != nil {
			return bench.Figure{}, err
		}
		var load sync.WaitGroup
		var loadErr error
		load.Go(func() { _, loadErr = bench.Loop(ctx, clients, warmup, duration, publish) })
		time.Sleep(warmup)
		before, beforeErr := s.await(ctx, 0)
		began := time.Now()
		load.Wait()
		after, afterErr := s.await(ctx, 0)
		return bench.Figure{PerSecond: float64(after-before) / time.Since(began).Seconds()}, errors.Join(loadErr, beforeErr, afterErr)
	})
}

// natsCatchUp measures how fast the hub copies a backlog, from its first message on.
func natsCatchUp(ctx context.Context, servers []string, _ int, _ time.Duration) (bench.Figure, error) {
	return withLeaf(ctx, servers, func(s *sourced) (bench.Figure, error) {
		if err := s.fill(ctx, leafBacklog); err != nil {
			return bench.Figure{}, fmt.Errorf("fill the backlog: %w", err)
		}
		before, err := s.source(ctx)
		if err != nil {
			return bench.Figure{}, err
		}
		began := time.Now()
		after, err := s.await(ctx, leafBacklog)
		return bench.Figure{PerSecond: float64(after-before) / time.Since(began).Seconds()}, err
	})
}
