package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
)

// links measures links and a switch. Each measurement has clusters of its own.
func (b *bench) links(ctx context.Context) error {
	for _, measure := range []func(*sites, context.Context) error{
		(*sites).copies, (*sites).catchingUp, (*sites).forwarding, (*sites).edgeMemory, (*sites).idleLinks,
	} {
		s := &sites{bench: b}
		if err := errors.Join(measure(s, ctx), s.close()); err != nil {
			return err
		}
	}
	return nil
}

// step measures one figure of a round.
type step struct {
	median  *float64
	measure func() (float64, error)
}

// inRounds takes the steps in turn in each round, and sets their medians.
func (b *bench) inRounds(steps ...step) error {
	values := make([][]float64, len(steps))
	for range b.rounds {
		for i, s := range steps {
			value, err := s.measure()
			if err != nil {
				return err
			}
			values[i] = append(values[i], value)
		}
	}
	for i, s := range steps {
		*s.median = middle(values[i])
	}
	return nil
}

// pair starts two clusters, of which the first sends to the second.
func (s *sites) pair(ctx context.Context, sourceNodes int) (source, target *site, err error) {
	if source, err = s.start(ctx, "source", "run", sourceNodes); err != nil {
		return nil, nil, err
	}
	if target, err = s.start(ctx, "target", "run", s.nodes); err != nil {
		return nil, nil, err
	}
	if err := source.link(ctx, target, "--send", "bench.*"); err != nil {
		return nil, nil, err
	}
	return source, target, source.reach(ctx, target)
}

// copies measures a link's rate and delay, beside a NATS stream that sources another.
func (s *sites) copies(ctx context.Context) error {
	source, target, err := s.pair(ctx, s.nodes)
	if err != nil {
		return err
	}
	var alone, caughtUp, copied, appended, lastAppended, p99 float64
	steps := []step{
		{&alone, func() (float64, error) {
			if err := source.pause(ctx); err != nil {
				return 0, err
			}
			return source.appends(ctx, s.duration)
		}},
		{&caughtUp, func() (float64, error) { return source.catchUp(ctx, target) }},
		{&copied, func() (float64, error) {
			return target.growth(ctx, siteWarmup, func() (err error) {
				lastAppended, err = source.appends(ctx, s.duration)
				return err
			})
		}},
		{&appended, func() (float64, error) { return lastAppended, source.reach(ctx, target) }},
		{&p99, func() (float64, error) { return s.delay(ctx, source, target) }},
	}
	var natsCopied, natsCaughtUp float64
	missing := s.needs("nats-server", "peers")
	if missing == nil {
		nats, err := s.startNATSWithLeaf()
		if err != nil {
			return err
		}
		defer nats.end()
		for median, work := range map[*float64]string{&natsCopied: "copy", &natsCaughtUp: "catchup"} {
			steps = append(steps, step{median, func() (float64, error) {
				figure, err := s.load(nats, work)(ctx, siteProducers)
				return figure.PerSecond, err
			}})
		}
	}
	if err := s.inRounds(steps...); err != nil {
		return err
	}
	fmt.Printf("a link under %d producers: %.0f events/s copied, %.2f of the %.0f/s appended meanwhile, %.2f of the %.0f/s appended without the link\n",
		siteProducers, copied, copied/appended, appended, copied/alone, alone)
	fmt.Printf("a link with a backlog: %.0f events/s copied, %.2f of those appended without the link\n", caughtUp, caughtUp/alone)
	fmt.Printf("delay at 1000 events/s, from the acknowledgement to a tail at the other side: p99 %.1f ms\n", p99)
	if missing != nil {
		fmt.Println("not compared with NATS:", missing)
		return nil
	}
	fmt.Printf("NATS over a leaf node: %.0f/s under %d producers (edri has %.2f of it); %.0f/s with a backlog (edri has %.2f of it)\n",
		natsCopied, siteProducers, copied/natsCopied, natsCaughtUp, caughtUp/natsCaughtUp)
	return nil
}

// delay returns the 99th percentile of the milliseconds from an append's acknowledgement to a tail at the target.
func (s *sites) delay(ctx context.Context, source, target *site) (float64, error) {
	ctx, cancel := context.WithTimeout(ctx, s.duration+sitePatience)
	defer cancel()
	stream := "delay/" + strconv.FormatInt(source.ids.Load(), 10)
	arrived := make([]time.Time, s.duration/time.Millisecond)
	var tail sync.WaitGroup
	var tailErr error
	tail.Go(func() {
		for e, err := range target.client.Tail(ctx, client.Query{Stream: stream, From: 1, Limit: uint64(len(arrived))}) {
			tailErr = err
			if err == nil {
				i, _ := strconv.Atoi(e.Subject) // steadily wrote it
				arrived[i] = time.Now()
			}
		}
	})
	acknowledged, err := source.steadily(ctx, stream, len(arrived))
	tail.Wait()
	delays := make([]float64, len(arrived))
	for i := range delays {
		delays[i] = max(0, arrived[i].Sub(acknowledged[i]).Seconds()*1000)
	}
	slices.Sort(delays)
	return delays[len(delays)*99/100], errors.Join(err, tailErr)
}

// catchingUp compares a cluster's own appends while it receives a backlog with those while the link is paused.
func (s *sites) catchingUp(ctx context.Context) error {
	source, target, err := s.pair(ctx, 1)
	if err != nil {
		return err
	}
	if err := errors.Join(source.pause(ctx), source.fill(ctx, s.backlog)); err != nil {
		return err
	}
	var alone, beside, lastBeside, copied float64
	err = s.inRounds(
		step{&alone, func() (float64, error) { return target.appends(ctx, s.duration) }},
		step{&copied, func() (float64, error) {
			if err := source.resume(ctx); err != nil {
				return 0, err
			}
			all, err := target.growth(ctx, siteWarmup, func() (err error) {
				lastBeside, err = target.appends(ctx, s.duration)
				return err
			})
			return all - lastBeside, err
		}},
		step{&beside, func() (float64, error) { return lastBeside, source.pause(ctx) }},
	)
	if err != nil {
		return err
	}
	stored, err := lastPosition(ctx, target.Cluster)
	if err != nil {
		return err
	}
	if int(int64(stored)-target.ids.Load()) >= s.backlog {
		return fmt.Errorf("the backlog of %d events was copied before the last round had ended: raise -backlog", s.backlog)
	}
	fmt.Printf("local appends while %d events catch up: %.0f/s, %.2f of the %.0f/s without; %.0f events/s were copied meanwhile\n",
		s.backlog, beside, beside/alone, alone, copied)
	return nil
}
