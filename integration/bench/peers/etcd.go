package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/edri-io/edri/bench"
)

// etcdAppend puts each event under a key of its own.
func etcdAppend(ctx context.Context, servers []string, clients int, duration time.Duration) (bench.Figure, error) {
	leader, err := etcdLeader(ctx, servers)
	if err != nil {
		return bench.Figure{}, fmt.Errorf("find etcd's leader: %w", err)
	}
	connections := make([]*clientv3.Client, min(clients, maxConnections))
	for i := range connections {
		if connections[i], err = openEtcd(leader); err != nil {
			return bench.Figure{}, err
		}
		defer connections[i].Close()
	}
	run, data := rand.Text()[:10], string(eventData(eventBytes))
	return bench.Loop(ctx, clients, warmup, duration, func(ctx context.Context, client, n int) error {
		_, err := connections[client%len(connections)].Put(ctx, fmt.Sprintf("bench/%s/%d/%d", run, client, n), data)
		return err
	})
}

func openEtcd(server string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{Endpoints: []string{server}, DialTimeout: setupTime, Logger: zap.NewNop()})
}

// etcdLeader returns the server that leads, which saves the others' forwarding.
func etcdLeader(ctx context.Context, servers []string) (leader string, err error) {
	err = soon(ctx, func(ctx context.Context) error {
		for _, server := range servers {
			c, err := openEtcd(server)
			if err != nil {
				return err
			}
			status, err := c.Status(ctx, server)
			if err := errors.Join(err, c.Close()); err != nil {
				return err
			}
			if status.Leader == status.Header.MemberId {
				leader = server
				return nil
			}
		}
		return errors.New("no server leads")
	})
	return leader, err
}

// watchPause lies between the puts whose delay is measured, as for edri's tails.
const watchPause = 5 * time.Millisecond

// etcdWatch measures the time from the call of Put at the leader until a watch has the change.
func etcdWatch(atLeader bool) load {
	return func(ctx context.Context, servers []string, _ int, duration time.Duration) (bench.Figure, error) {
		leader, err := etcdLeader(ctx, servers)
		if err != nil {
			return bench.Figure{}, fmt.Errorf("find etcd's leader: %w", err)
		}
		var connections [2]*clientv3.Client
		watched := servers[slices.IndexFunc(servers, func(s string) bool { return (s == leader) == atLeader })]
		for i, server := range []string{leader, watched} {
			if connections[i], err = openEtcd(server); err != nil {
				return bench.Figure{}, err
			}
			defer connections[i].Close()
		}
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		key, data := rand.Text(), string(eventData(eventBytes))
		changes := connections[1].Watch(ctx, key, clientv3.WithCreatedNotify())
		<-changes
		var delays []time.Duration
		put := make(chan error, 1)
		for end := time.Now().Add(duration); time.Now().Before(end); time.Sleep(watchPause) {
			began := time.Now()
			go func() {
				_, err := connections[0].Put(ctx, key, data)
				put <- err
				if err != nil {
					cancel()
				}
			}()
			change := <-changes
			delays = append(delays, time.Since(began))
			if err := errors.Join(<-put, change.Err()); err != nil {
				return bench.Figure{}, err
			}
		}
		slices.Sort(delays)
		return bench.Figure{P50: delays[len(delays)/2]}, nil
	}
}
