package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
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
