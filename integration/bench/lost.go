package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/edri-io/edri/integration/cluster"
)

const (
	// quietTime is how long the clients are idle before a node stands still.
	quietTime = 500 * time.Millisecond
	// lostWithin bounds one round.
	lostWithin = time.Minute
	goWrite    = "Go, write"
)

// probe is one kind of client. do makes one operation, and returns when its effect has arrived.
type probe struct {
	name string
	do   func(context.Context) error
}

// lost stops a node with SIGSTOP, so that its connections stay open, as those of a lost host do. It measures
// how long each kind of client takes for an operation that begins then. The node is each client's first server.
func (b *bench) lost(ctx context.Context) error {
	others, err := otherLanguages(ctx)
	if err != nil {
		return err
	}
	took := [2]map[string][]float64{{}, {}} // leader, follower
	var order []string
	for round := range 2 * b.freezes {
		leader, err := b.cluster.Leader(ctx)
		if err != nil {
			return err
		}
		victim := append([]*cluster.Node{leader}, b.cluster.Followers(leader)...)[round%2]
		if order, err = b.loseNode(ctx, victim, others, took[round%2]); err != nil {
			return err
		}
	}
	write := middle(took[0][goWrite])
	fmt.Printf("from SIGSTOP to the end of an operation, p50 and max of %d rounds\n", b.freezes)
	for _, name := range order {
		leader, follower := took[0][name], took[1][name]
		fmt.Printf("%-22s leader %.2f s, %.2f s, %.2f of the Go client's write; follower %.2f s, %.2f s\n",
			name, middle(leader), slices.Max(leader), middle(leader)/write, middle(follower), slices.Max(follower))
	}
	if err := b.needs("etcd", "peers"); err != nil {
		fmt.Println("etcd is not measured:", err)
		return nil
	}
	etcd, err := b.loseEtcdLeaders(ctx)
	if err == nil {
		fmt.Printf("%-22s leader %.2f s, %.2f s; the Go client's write takes %.2f of it\n", "etcd, write", middle(etcd), slices.Max(etcd), write/middle(etcd))
	}
	return err
}

// loseNode is one round, with new clients. It adds to took, and returns the names of the probes.
func (b *bench) loseNode(ctx context.Context, victim *cluster.Node, others []language, took map[string][]float64) (names []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, lostWithin)
	p := &probes{bench: b, ctx: ctx, servers: []string{victim.URL()}}
	defer p.running.Wait()
	defer cancel()
	for _, n := range b.cluster.Followers(victim) {
		p.servers = append(p.servers, n.URL())
	}
	if err := p.open(others); err != nil {
		return nil, err
	}
	if _, err := p.doAll(); err != nil {
		return nil, err
	}
	time.Sleep(quietTime)
	if err := victim.Pause(); err != nil {
		return nil, err
	}
	seconds, err := p.doAll()
	if err := errors.Join(err, victim.Resume()); err != nil {
		return nil, err
	}
	slowest := slices.Index(seconds, slices.Max(seconds))
	fmt.Printf("%s stood still; the slowest was %s: %.2f s\n", victim.Name, p.all[slowest].name, seconds[slowest])
	for i, probe := range p.all {
		names, took[probe.name] = append(names, probe.name), append(took[probe.name], seconds[i])
	}
	return names, b.cluster.WaitReady(ctx)
}

// doAll runs all probes at the same time, and returns the seconds of each.
func (p *probes) doAll() ([]float64, error) {
	seconds, errs, began := make([]float64, len(p.all)), make([]error, len(p.all)), time.Now()
	var doing sync.WaitGroup
	for i, probe := range p.all {
		doing.Go(func() {
			if err := probe.do(p.ctx); err != nil {
				errs[i] = fmt.Errorf("%s: %w", probe.name, err)
			}
			seconds[i] = time.Since(began).Seconds()
		})
	}
	doing.Wait()
	return seconds, errors.Join(errs...)
}

// loseEtcdLeaders returns the seconds to etcd's first write in each round. The command peers stops the leader.
func (b *bench) loseEtcdLeaders(ctx context.Context) (seconds []float64, err error) {
	etcd, err := b.startEtcd()
	if err != nil {
		return nil, err
	}
	defer etcd.end()
	for i, s := range etcd.servers {
		etcd.clients[i] += fmt.Sprintf("=%d", s.Pid())
	}
	for range b.freezes {
		figure, err := b.load(etcd, "lost")(ctx, 1)
		if err != nil {
			return nil, err
		}
		seconds = append(seconds, figure.P50.Seconds())
	}
	return seconds, nil
}
