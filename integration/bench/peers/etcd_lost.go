package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/edri-io/edri/bench"
)

// etcdAttempt is the timeout of one put. etcd's client would wait for the frozen server, or for a follower
// that has passed the put on to it. So short a timeout finds the new leader at once, but may double a put.
const etcdAttempt = 100 * time.Millisecond

// etcdLost stops the leader's process, and returns the time to the first put as P50. Each server is HOST:PORT=PID.
func etcdLost(ctx context.Context, servers []string, _ int, _ time.Duration) (bench.Figure, error) {
	pids := make([]int, len(servers))
	for i := range servers {
		address, pid, _ := strings.Cut(servers[i], "=")
		n, err := strconv.Atoi(pid)
		if err != nil || n < 2 {
			return bench.Figure{}, fmt.Errorf("server %q: write HOST:PORT=PID", servers[i])
		}
		servers[i], pids[i] = address, n
	}
	c, err := clientv3.New(clientv3.Config{Endpoints: servers, DialTimeout: setupTime, Logger: zap.NewNop()})
	if err != nil {
		return bench.Figure{}, err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, setupTime)
	defer cancel()
	put := func() (err error) {
		for ctx.Err() == nil {
			attempt, end := context.WithTimeout(ctx, etcdAttempt)
			_, err = c.Put(attempt, "lost", "1")
			end()
			if err == nil {
				return nil
			}
		}
		return errors.Join(ctx.Err(), err)
	}
	for range 2 * len(servers) { // the client takes the servers in turn
		if err := put(); err != nil {
			return bench.Figure{}, err
		}
	}
	time.Sleep(warmup)
	leader, err := etcdLeader(ctx, servers)
	if err != nil {
		return bench.Figure{}, fmt.Errorf("find etcd's leader: %w", err)
	}
	pid := pids[slices.Index(servers, leader)]
	if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
		return bench.Figure{}, err
	}
	time.Sleep(5 * time.Millisecond) // until all its threads have stopped
	began := time.Now()
	err = put()
	return bench.Figure{P50: time.Since(began)}, errors.Join(err, syscall.Kill(pid, syscall.SIGCONT))
}
