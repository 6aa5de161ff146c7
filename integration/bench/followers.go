package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/bench/internal/delay"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/internal/base/sample"
)

// tailsKnown is the time in which a leader learns that a follower has tails, or has none any more.
const tailsKnown = 2100 * time.Millisecond

// followers tells the time from an append to a tail at a follower and at the leader, and what tails at
// followers cost producers.
func (b *bench) followers(ctx context.Context) error {
	leader, err := b.cluster.Leader(ctx)
	if err != nil {
		return err
	}
	followers := b.cluster.Followers(leader)
	if len(followers) == 0 {
		return errors.New("the cluster has no follower; leave -nodes out")
	}
	if err := b.tailDelays(ctx, leader, followers[0]); err != nil {
		return err
	}
	if err := b.needs("etcd", "peers"); err != nil {
		fmt.Println("not compared with etcd:", err)
	} else if err := b.watchDelays(ctx); err != nil {
		return err
	}
	return b.ratesBesideTails(ctx, followers)
}

// tailDelays measures the time from the call of Append until a tail has the event.
func (b *bench) tailDelays(ctx context.Context, leader, follower *cluster.Node) error {
	const producer = 2
	var clients []*client.Client
	for _, n := range []*cluster.Node{delay.Leader: leader, delay.Follower: follower, producer: leader} {
		c, err := client.New(client.Config{Servers: []string{n.URL()}})
		if err != nil {
			return err
		}
		defer c.Close()
		clients = append(clients, c)
	}
	var stream string
	probe := delay.Probe{
		Write: func(ctx context.Context, stamp string) error {
			e := event.Event{Source: "/bench", Type: "bench.appended", Subject: stamp, Data: sample.Order(orderBytes)}
			_, err := clients[producer].Append(ctx, stream, event.ExpectAny, e)
			return err
		},
		Read: func(ctx context.Context, at int, seen func(string)) error {
			for e, err := range clients[at].Tail(ctx, client.Query{Stream: stream}) {
				if err != nil {
					return err
				}
				seen(e.Subject)
			}
			return nil
		},
	}
	var p50 [2][]float64
	for round := range b.rounds {
		stream = fmt.Sprint("delay/", round)
		medians, err := probe.Medians(ctx, tailsKnown, b.duration)
		if err != nil {
			return err
		}
		for at, median := range medians {
			p50[at] = append(p50[at], median.Seconds()*1000)
		}
	}
	printDelays("an append to its tail", p50)
	return nil
}

func printDelays(what string, p50 [2][]float64) {
	fmt.Printf("from %s at %d/s, p50: %.2f ms at the leader, %.2f ms at a follower, ratio %.2f; medians of %d rounds\n",
		what, delay.Rate, middle(p50[0]), middle(p50[1]), middle(p50[1])/middle(p50[0]), len(p50[0]))
}

// watchDelays is tailDelays for etcd's watches.
func (b *bench) watchDelays(ctx context.Context) error {
	etcd, err := b.startEtcd()
	if err != nil {
		return err
	}
	defer etcd.end()
	var p50 [2][]float64
	for range b.rounds {
		for i, work := range []string{"watch-leader", "watch-follower"} {
			figure, err := b.load(etcd, work)(ctx, 1)
			if err != nil {
				return err
			}
			p50[i] = append(p50[i], figure.P50.Seconds()*1000)
		}
	}
	printDelays("a put in etcd to its watch", p50)
	return nil
}

// ratesBesideTails compares the rates of appends with and without an idle tail at each follower.
func (b *bench) ratesBesideTails(ctx context.Context, followers []*cluster.Node) error {
	producers := []int{1, 64}
	var rates [2][2][]float64 // by producers, and without or with tails
	for range b.rounds {
		for with, at := range [][]*cluster.Node{nil, followers} {
			err := withIdleTails(ctx, at, func() error {
				time.Sleep(tailsKnown)
				for i, k := range producers {
					c, err := b.measure(ctx, side{cluster: b.cluster}, k)
					if err != nil {
						return err
					}
					rates[i][with] = append(rates[i][with], c.rate)
				}
				return nil
			})
			if err != nil {
				return err
			}
		}
	}
	for i, k := range producers {
		fmt.Printf("%d producers: %.0f events/s, and %.2f of it with a tail at each follower; medians of %d rounds\n",
			k, middle(rates[i][0]), middle(rates[i][1])/middle(rates[i][0]), b.rounds)
	}
	return nil
}

func withIdleTails(ctx context.Context, nodes []*cluster.Node, do func() error) error {
	var tails sync.WaitGroup
	defer tails.Wait()
	for _, n := range nodes {
		c, err := client.New(client.Config{Servers: []string{n.URL()}})
		if err != nil {
			return err
		}
		defer c.Close() // ends the tail
		tails.Go(func() { c.OpenTail(ctx, client.Query{Stream: "idle"}).Next() })
	}
	return do()
}
