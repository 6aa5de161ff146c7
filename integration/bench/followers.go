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

func (b *bench) tailDelays(ctx context.Context, leader, follower *cluster.Node) error {
	producer, err := client.New(client.Config{Servers: []string{leader.URL()}})
	if err != nil {
		return err
	}
	defer producer.Close()
	var p50 [2][]float64
	for round := range b.rounds {
		for i, at := range []*cluster.Node{leader, follower} {
			ms, err := tailDelay(ctx, producer, at, fmt.Sprint("delay/", round, "/", i), b.duration)
			if err != nil {
				return err
			}
			p50[i] = append(p50[i], ms)
		}
	}
	printDelays("an append to its tail", p50)
	return nil
}

func printDelays(what string, p50 [2][]float64) {
	fmt.Printf("from %s at %d/s, p50: %.2f ms at the leader, %.2f ms at a follower, ratio %.2f; medians of %d rounds\n",
		what, delay.Rate, middle(p50[0]), middle(p50[1]), middle(p50[1])/middle(p50[0]), len(p50[0]))
}

// tailDelay returns the median of the milliseconds from the call of Append until a tail has the event.
func tailDelay(ctx context.Context, producer *client.Client, at *cluster.Node, stream string, d time.Duration) (float64, error) {
	reader, err := client.New(client.Config{Servers: []string{at.URL()}})
	if err != nil {
		return 0, err
	}
	defer reader.Close()
	p50, err := delay.Probe{
		Write: func(ctx context.Context, stamp string) error {
			e := event.Event{Source: "/bench", Type: "bench.appended", Subject: stamp, Data: sample.Order(orderBytes)}
			_, err := producer.Append(ctx, stream, event.ExpectAny, e)
			return err
		},
		Read: func(ctx context.Context, seen func(string)) error {
			for e, err := range reader.Tail(ctx, client.Query{Stream: stream}) {
				if err != nil {
					return err
				}
				seen(e.Subject)
			}
			return nil
		},
	}.Median(ctx, tailsKnown, d)
	return p50.Seconds() * 1000, err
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
