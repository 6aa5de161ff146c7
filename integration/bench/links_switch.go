package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	measured "github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// forwarding measures events and requests that go from one site through a switch to another. All are single nodes.
func (s *sites) forwarding(ctx context.Context) error {
	hub, err := s.start(ctx, "switch", "switch", 1)
	if err != nil {
		return err
	}
	from, fromErr := s.spoke(ctx, "from", hub, "bench.*", "")
	to, toErr := s.spoke(ctx, "to", hub, "bench.*", siteEventType)
	if err := errors.Join(fromErr, toErr); err != nil {
		return err
	}
	stop, err := to.answer(ctx)
	if err != nil {
		return err
	}
	defer stop()
	// The link takes up the demand for events before the later demand for requests.
	for began := time.Now(); from.call(ctx, 0, 0) != nil; time.Sleep(100 * time.Millisecond) {
		if time.Since(began) > sitePatience || ctx.Err() != nil {
			return fmt.Errorf("call through the switch: %w", from.call(ctx, 0, 0))
		}
	}
	calls := func(caller *site) func() (float64, error) {
		return func() (float64, error) {
			figure, err := measured.Loop(ctx, siteProducers, siteWarmup, s.duration, caller.call)
			return figure.PerSecond, err
		}
	}
	var events, far, near float64
	err = s.inRounds(step{&events, func() (float64, error) {
		if err := from.pause(ctx); err != nil {
			return 0, err
		}
		return from.catchUp(ctx, to)
	}}, step{&far, calls(from)}, step{&near, calls(to)})
	if err != nil {
		return err
	}
	fmt.Printf("through a switch: %.0f events/s with a backlog; %.0f requests/s by %d callers, %.2f of the %.0f/s within one site\n",
		events, far, siteProducers, far/near, near)
	return nil
}

// spoke starts a single node that shares types with a switch, and subscribes to one type unless that is empty.
func (s *sites) spoke(ctx context.Context, name string, hub *site, share, wanted string) (*site, error) {
	spoke, err := s.start(ctx, name, "run", 1)
	if err == nil && wanted != "" {
		err = spoke.edri(ctx, "subscriptions", "create", "wanted", "--type", wanted)
	}
	if err != nil {
		return nil, err
	}
	return spoke, spoke.link(ctx, hub, "--share", share)
}

const siteRequestType = "bench.ask"

// answer answers requests until stop is called.
func (s *site) answer(ctx context.Context) (stop func(), err error) {
	if err := s.edri(ctx, "subscriptions", "create", "answers", "--type", siteRequestType); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		// The callers report a member that has ended.
		_ = s.client.Consume(ctx, "answers", managers.Consumer{
			Concurrency: siteProducers,
			Handle: func(context.Context, managers.Delivery) managers.Settlement {
				response := s.event("bench.answer")
				return managers.Settlement{Effects: managers.Effects{Response: &response}}
			},
		})
	})
	return func() { cancel(); running.Wait() }, nil
}

func (s *site) call(ctx context.Context, _, _ int) error {
	_, err := s.client.Call(ctx, s.name+"/requests", s.event(siteRequestType), client.CallOptions{})
	return err
}

// edgeLoadTimes is how many durations an edge node's load lasts. Until its first collections, a node's
// memory shows only how fast it makes garbage.
const edgeLoadTimes = 8

// edgeMemory compares single nodes with and without a link, when they are new and at their largest under a load.
func (s *sites) edgeMemory(ctx context.Context) error {
	hub, err := s.start(ctx, "switch", "switch", 1)
	if err != nil {
		return err
	}
	var edge *site
	begin := func(linked bool) func() (float64, error) {
		return func() (_ float64, err error) {
			if edge, err = s.start(ctx, fmt.Sprint("edge", len(s.all)), "run", 1); err != nil {
				return 0, err
			}
			if err := edge.edri(ctx, "subscriptions", "create", "wanted", "--type", "bench.wanted"); err != nil {
				return 0, err
			}
			if linked {
				err = errors.Join(edge.link(ctx, hub, "--share", "bench.*"), edge.reach(ctx, hub))
			} else {
				_, err = edge.client.Append(ctx, "first", event.ExpectAny, edge.event(siteEventType))
			}
			time.Sleep(siteWarmup)
			bytes, memoryErr := anonymous(edge.Nodes()[0].Pid())
			return float64(bytes), errors.Join(err, memoryErr)
		}
	}
	load := func() (float64, error) {
		most, err := mostMemory(ctx, edge.Nodes()[0].Pid(), func() error {
			_, err := edge.steadily(ctx, edge.name, int(edgeLoadTimes*s.duration/time.Millisecond))
			return err
		})
		return float64(most), errors.Join(err, edge.Close())
	}
	var idle, loaded [2]float64
	if err := s.inRounds(step{&idle[0], begin(false)}, step{&loaded[0], load}, step{&idle[1], begin(true)}, step{&loaded[1], load}); err != nil {
		return err
	}
	tell := func(when string, bytes [2]float64) {
		fmt.Printf("anonymous memory of an edge node %s: %s with a link, %.2f of the %s without\n",
			when, mebibytes(int64(bytes[1])), bytes[1]/bytes[0], mebibytes(int64(bytes[0])))
	}
	tell("that is idle", idle)
	tell("at 1000 events/s", loaded)
	return nil
}

// idleLinks compares two switches. Many sites link to one of them, and want none of the events that
// are appended. The sites run during both measurements.
func (s *sites) idleLinks(ctx context.Context) error {
	lone, loneErr := s.start(ctx, "lone", "switch", 1)
	hub, hubErr := s.start(ctx, "switch", "switch", 1)
	if err := errors.Join(loneErr, hubErr); err != nil {
		return err
	}
	if err := s.spokes(ctx, hub); err != nil {
		return err
	}
	var without, with float64
	err := s.inRounds(
		step{&without, func() (float64, error) { return lone.appends(ctx, s.duration) }},
		step{&with, func() (float64, error) { return hub.appends(ctx, s.duration) }},
	)
	if err != nil {
		return err
	}
	fmt.Printf("appends at a switch with %d idle links: %.0f/s, %.2f of the %.0f/s without\n", s.spokeCount, with, with/without, without)
	return nil
}

// spokes starts the idle sites, a few at a time, and waits until each has reached the switch.
func (s *sites) spokes(ctx context.Context, hub *site) error {
	const together = 50
	groups, errs := make([]sites, together), make([]error, together)
	var running sync.WaitGroup
	for g := range together {
		// With the usual timers, so many idle nodes would take most of a small machine.
		groups[g] = sites{bench: s.bench, env: []string{"GOMAXPROCS=1"},
			args: []string{"--heartbeat-timeout", "4s", "--election-timeout", "4s", "--flush-interval", "10s"}}
		running.Go(func() {
			for i := g; i < s.spokeCount && errs[g] == nil; i += together {
				var spoke *site
				if spoke, errs[g] = groups[g].spoke(ctx, fmt.Sprint("site", i), hub, "order.*", "order.placed"); errs[g] == nil {
					errs[g] = spoke.reachBy(ctx, hub, "order.checked")
				}
			}
		})
	}
	running.Wait()
	for _, g := range groups {
		s.all = append(s.all, g.all...)
	}
	return errors.Join(errs...)
}
