package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/internal/base/sample"
)

const (
	replicas = 3
	// fillers publish the messages to deliver.
	fillers = 256
	// A backlog has so many events for each client, and no more than that in all.
	backlogPerClient, maxBacklog = 4_000, 100_000
)

// natsStream is a stream, with connections to the server that leads it.
type natsStream struct {
	name        string
	connections []jetstream.JetStream
	close       func()
}

// openNATS makes a stream of a name with three replicas, unless it is there.
func openNATS(ctx context.Context, servers []string, name string, connections int) (*natsStream, error) {
	var leader string
	err := soon(ctx, func(ctx context.Context) error {
		c, js, err := dialNATS(servers...)
		if err != nil {
			return err
		}
		defer c.Close()
		stream, err := js.CreateOrUpdateStream(ctx, jetstream.StreamConfig{
			Name: name, Subjects: []string{name + ".>"}, Storage: jetstream.FileStorage, Replicas: replicas,
		})
		if err != nil {
			return err
		}
		info, err := stream.Info(ctx)
		if err != nil {
			return err
		}
		if info.Cluster == nil || len(info.Cluster.Replicas) != replicas-1 {
			return errors.New("the stream has not all replicas yet")
		}
		leader, err = natsServer(servers, info.Cluster.Leader)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("make a stream of NATS: %w", err)
	}
	s := &natsStream{name: name}
	var open []*nats.Conn
	s.close = func() {
		for _, c := range open {
			c.Close()
		}
	}
	for range connections {
		c, js, err := dialNATS(leader)
		if err != nil {
			s.close()
			return nil, err
		}
		open, s.connections = append(open, c), append(s.connections, js)
	}
	return s, nil
}

func dialNATS(servers ...string) (*nats.Conn, jetstream.JetStream, error) {
	c, err := nats.Connect("nats://" + strings.Join(servers, ",nats://"))
	if err != nil {
		return nil, nil, err
	}
	js, err := jetstream.New(c)
	return c, js, err
}

// natsServer returns the address of a server by its name.
func natsServer(servers []string, name string) (string, error) {
	for _, server := range servers {
		c, err := nats.Connect("nats://"+server, nats.IgnoreDiscoveredServers())
		if err != nil {
			return "", err
		}
		found := c.ConnectedServerName()
		c.Close()
		if found == name {
			return server, nil
		}
	}
	return "", fmt.Errorf("the stream has the leader %q", name)
}

// publish appends an event to the subject of a client.
func (s *natsStream) publish(size int) func(ctx context.Context, client, n int) error {
	return func(ctx context.Context, client, _ int) error {
		_, err := s.connections[client%len(s.connections)].Publish(ctx, fmt.Sprintf("%s.%d", s.name, client), sample.Order(size))
		return err
	}
}

// natsAppend appends events with data of a size.
func natsAppend(repeat loop, size int) load {
	return func(ctx context.Context, servers []string, clients int, duration time.Duration) (bench.Figure, error) {
		s, err := openNATS(ctx, servers, "append", min(clients, maxConnections))
		if err != nil {
			return bench.Figure{}, err
		}
		defer s.close()
		return repeat(ctx, clients, duration, s.publish(size))
	}
}

// natsDeliver drains a backlog, with so many events under way. An event counts when the
// server has confirmed its acknowledgement.
func natsDeliver(ctx context.Context, servers []string, clients int, duration time.Duration) (bench.Figure, error) {
	name := fmt.Sprintf("deliver%d", time.Now().UnixNano())
	s, err := openNATS(ctx, servers, name, maxConnections)
	if err != nil {
		return bench.Figure{}, err
	}
	defer s.close()
	backlog := min(maxBacklog, backlogPerClient*clients)
	if err := s.fill(ctx, backlog); err != nil {
		return bench.Figure{}, fmt.Errorf("fill the backlog: %w", err)
	}
	js := s.connections[0]
	consumer, err := js.CreateConsumer(ctx, name, jetstream.ConsumerConfig{
		Durable: "bench", AckPolicy: jetstream.AckExplicitPolicy, MaxAckPending: clients, Replicas: replicas,
	})
	if err != nil {
		return bench.Figure{}, fmt.Errorf("make a consumer: %w", err)
	}
	figure, err := drain(ctx, consumer, backlog, duration)
	return figure, errors.Join(err, js.DeleteStream(ctx, name))
}

func (s *natsStream) fill(ctx context.Context, events int) error {
	publish := s.publish(eventBytes)
	var next atomic.Int64
	errs := make(chan error, fillers)
	var running sync.WaitGroup
	for client := range fillers {
		running.Go(func() {
			for next.Add(1) <= int64(events) {
				if err := publish(ctx, client, 0); err != nil {
					errs <- err
					return
				}
			}
		})
	}
	running.Wait()
	close(errs)
	return <-errs
}

func drain(ctx context.Context, consumer jetstream.Consumer, backlog int, duration time.Duration) (bench.Figure, error) {
	ctx, cancel := context.WithTimeout(ctx, setupTime+duration)
	defer cancel()
	var (
		acknowledged atomic.Int64
		failed       atomic.Pointer[error]
		first        time.Time
		begin, end   sync.Once
		over         = make(chan struct{})
		finish       = func() { end.Do(func() { close(over) }) }
		running      sync.WaitGroup
	)
	consuming, err := consumer.Consume(func(m jetstream.Msg) {
		begin.Do(func() {
			first = time.Now()
			time.AfterFunc(duration, finish)
		})
		running.Go(func() {
			if err := m.DoubleAck(ctx); err != nil {
				failed.Store(&err)
				finish()
				return
			}
			if acknowledged.Add(1) == int64(backlog) {
				finish()
			}
		})
	}, jetstream.PullExpiry(2*time.Second)) // a new consumer may lose its first pull
	if err != nil {
		return bench.Figure{}, fmt.Errorf("consume: %w", err)
	}
	select {
	case <-over:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	rate := float64(acknowledged.Load()) / time.Since(first).Seconds()
	consuming.Stop()
	<-consuming.Closed()
	running.Wait()
	if e := failed.Load(); e != nil {
		err = errors.Join(err, fmt.Errorf("acknowledge: %w", *e))
	}
	return bench.Figure{PerSecond: rate}, err
}
