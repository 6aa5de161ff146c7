package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/edri-io/edri/bench"
)

// One step of the part scattered.
const scatteredKeys, scatteredValueBytes = 100_000, 100

// etcdScattered puts a fixed number of random keys, however long that takes.
func etcdScattered(ctx context.Context, servers []string, clients int, _ time.Duration) (bench.Figure, error) {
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
	var sent atomic.Int64
	var running sync.WaitGroup
	errs := make([]error, clients)
	began := time.Now()
	for i := range clients {
		running.Go(func() {
			value := make([]byte, scatteredValueBytes)
			for errs[i] == nil && sent.Add(1) <= scatteredKeys {
				_, _ = rand.Read(value) // it never fails
				_, errs[i] = connections[i%len(connections)].Put(ctx, rand.Text(), string(value))
			}
		})
	}
	running.Wait()
	return bench.Figure{PerSecond: scatteredKeys / time.Since(began).Seconds()}, errors.Join(errs...)
}
