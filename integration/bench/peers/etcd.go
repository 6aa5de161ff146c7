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
	"github.com/edri-io/edri/integration/bench/internal/delay"
	"github.com/edri-io/edri/internal/base/sample"
)

// etcdPut puts an event under a key of its own.
func etcdPut(ctx context.Context, c *clientv3.Client, prefix string, client, n int) error {
	_, err := c.Put(ctx, fmt.Sprintf("%s/%d/%d", prefix, client, n), string(sample.Order(eventBytes)))
	return err
}

// etcdGet is a linearizable read of one small key.
func etcdGet(ctx context.Context, c *clientv3.Client, prefix string, _, _ int) error {
	_, err := c.Get(ctx, prefix)
	return err
}

// etcdLoad repeats a call at the leader. The call gets a new prefix for its keys, which is also an existing key.
func etcdLoad(repeat loop, do func(ctx context.Context, c *clientv3.Client, prefix string, client, n int) error) load {
	return func(ctx context.Context, servers []string, clients int, duration time.Duration) (bench.Figure, error) {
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
		prefix := "bench/" + rand.Text()[:10]
		if _, err := connections[0].Put(ctx, prefix, "1"); err != nil {
			return bench.Figure{}, err
		}
		return repeat(ctx, clients, duration, func(ctx context.Context, client, n int) error {
			return do(ctx, connections[client%len(connections)], prefix, client, n)
		})
	}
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

// etcdWatch measures the time from the call of Put at the leader until a watch has the change.
func etcdWatch(at int) load {
	return func(ctx context.Context, servers []string, _ int, duration time.Duration) (bench.Figure, error) {
		leader, err := etcdLeader(ctx, servers)
		if err != nil {
			return bench.Figure{}, fmt.Errorf("find etcd's leader: %w", err)
		}
		var connections [3]*clientv3.Client
		const writer = 2
		follower := servers[slices.IndexFunc(servers, func(s string) bool { return s != leader })]
		for i, server := range []string{delay.Leader: leader, delay.Follower: follower, writer: leader} {
			if connections[i], err = openEtcd(server); err != nil {
				return bench.Figure{}, err
			}
			defer connections[i].Close()
		}
		prefix := rand.Text()
		p50, err := delay.Probe{
			Write: func(ctx context.Context, stamp string) error {
				_, err := connections[writer].Put(ctx, prefix+stamp, string(sample.Order(eventBytes)))
				return err
			},
			Read: func(ctx context.Context, at int, seen func(string)) error {
				for changes := range connections[at].Watch(ctx, prefix, clientv3.WithPrefix()) {
					if err := changes.Err(); err != nil {
						return err
					}
					for _, change := range changes.Events {
						seen(string(change.Kv.Key[len(prefix):]))
					}
				}
				return nil
			},
		}.Medians(ctx, warmup, duration)
		return bench.Figure{P50: p50[at]}, err
	}
}
