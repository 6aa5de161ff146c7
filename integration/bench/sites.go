package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	measured "github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/internal/base/sample"
)

const (
	siteProducers = 64
	siteWarmup    = 500 * time.Millisecond
	siteEventType = "bench.append"
	// sitePatience bounds the wait for something that a link must bring.
	sitePatience = 2 * time.Minute
)

// site is a cluster in a measurement of links. Each has at most one link of its own.
type site struct {
	*cluster.Cluster
	name, dir string
	client    *client.Client
	ids       atomic.Int64
}

// sites are the clusters of one measurement.
type sites struct {
	*bench
	all []*site
	// args and env are for the nodes that start from now on.
	args, env []string
}

// start starts a cluster with a command of edri-server, and waits until it is ready.
func (s *sites) start(ctx context.Context, name, command string, nodes int) (*site, error) {
	dir := filepath.Join(s.dir, name)
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, err
	}
	c, err := cluster.Start(ctx, cluster.Config{Dir: dir, Binaries: s.binaries, Nodes: nodes, Command: command, Args: s.args, Env: s.env})
	if err != nil {
		return nil, err
	}
	k, err := client.New(client.Config{Servers: c.URLs(), GiveUpAfter: sitePatience})
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	started := &site{Cluster: c, name: name, dir: dir, client: k}
	s.all = append(s.all, started)
	return started, c.WaitReady(ctx)
}

// close ends the clusters and deletes their data.
func (s *sites) close() error {
	var closing sync.WaitGroup
	errs := make([]error, len(s.all))
	for i, site := range s.all { // together, so that no site keeps calling a switch that is gone
		closing.Go(func() { errs[i] = errors.Join(site.client.Close(), site.Close(), os.RemoveAll(site.dir)) })
	}
	closing.Wait()
	return errors.Join(errs...)
}

// link creates the site's link.
func (s *site) link(ctx context.Context, to *site, flags ...string) error {
	return s.edri(ctx, append([]string{"links", "create", "link", "--to", strings.Join(to.URLs(), ",")}, flags...)...)
}

func (s *site) pause(ctx context.Context) error  { return s.edri(ctx, "links", "pause", "link") }
func (s *site) resume(ctx context.Context) error { return s.edri(ctx, "links", "resume", "link") }

func (s *site) edri(ctx context.Context, args ...string) error {
	return edri(ctx, s.Cluster, io.Discard, args...)
}

func (s *site) event(eventType string) event.Event {
	return event.Event{ID: strconv.FormatInt(s.ids.Add(1), 10), Source: "/" + s.name, Type: eventType, Data: sample.Order(orderBytes)}
}

// appends returns the events that closed-loop producers append in a second.
func (s *site) appends(ctx context.Context, duration time.Duration) (float64, error) {
	figure, err := measured.Loop(ctx, siteProducers, siteWarmup, duration, func(ctx context.Context, producer, _ int) error {
		_, err := s.client.Append(ctx, s.name+"/"+strconv.Itoa(producer), event.ExpectAny, s.event(siteEventType))
		return err
	})
	return figure.PerSecond, err
}

// fill appends at least so many events in large commits.
func (s *site) fill(ctx context.Context, events int) error {
	const fillers, batch = 4, 1000
	var taken atomic.Int64
	var running sync.WaitGroup
	errs := make([]error, fillers)
	for i := range fillers {
		running.Go(func() {
			for errs[i] == nil && taken.Add(batch)-batch < int64(events) {
				ops := make([]client.Op, batch)
				for j := range ops {
					ops[j] = client.AppendOp(s.name+"/"+strconv.Itoa(j%siteProducers), event.ExpectAny, s.event(siteEventType))
				}
				_, errs[i] = s.client.Commit(ctx, ops...)
			}
		})
	}
	running.Wait()
	return errors.Join(errs...)
}

// reach waits until the events that the site has now are at another site.
func (s *site) reach(ctx context.Context, other *site) error {
	return s.reachBy(ctx, other, siteEventType)
}

// reachBy appends an event of a type, and waits until it is at another site.
func (s *site) reachBy(ctx context.Context, other *site, eventType string) error {
	ctx, cancel := context.WithTimeout(ctx, sitePatience)
	defer cancel()
	mark := s.event(eventType)
	stream := s.name + "/mark/" + mark.ID
	if _, err := s.client.Append(ctx, stream, event.ExpectAny, mark); err != nil {
		return err
	}
	for _, err := range other.client.Tail(ctx, client.Query{Stream: stream, From: 1, Limit: 1}) {
		if err != nil {
			return fmt.Errorf("wait for the events of %s at %s: %w", s.name, other.name, err)
		}
	}
	return nil
}

// growth returns how many events a second the site stores while work runs, after a warm-up.
func (s *site) growth(ctx context.Context, warmup time.Duration, work func() error) (float64, error) {
	var before uint64
	var began time.Time
	var beforeErr error
	var warm sync.WaitGroup
	warm.Go(func() {
		time.Sleep(warmup)
		before, beforeErr = lastPosition(ctx, s.Cluster)
		began = time.Now()
	})
	err := work()
	warm.Wait()
	after, afterErr := lastPosition(ctx, s.Cluster)
	return float64(after-before) / time.Since(began).Seconds(), errors.Join(err, beforeErr, afterErr)
}

// catchUp resumes the paused link with a backlog, and returns the events a second that arrive at another site.
func (s *site) catchUp(ctx context.Context, other *site) (float64, error) {
	const backlog = 200_000
	if err := s.fill(ctx, backlog); err != nil {
		return 0, err
	}
	return other.growth(ctx, 0, func() error {
		if err := s.resume(ctx); err != nil {
			return err
		}
		return s.reach(ctx, other)
	})
}

// steadily appends 1,000 events a second, whether the earlier ones are answered or not. It returns
// when each was acknowledged. The subject of an event is its index.
func (s *site) steadily(ctx context.Context, stream string, events int) ([]time.Time, error) {
	acknowledged, errs := make([]time.Time, events), make([]error, events)
	var running sync.WaitGroup
	began := time.Now()
	for i := range events {
		time.Sleep(time.Until(began.Add(time.Duration(i) * time.Millisecond)))
		running.Go(func() {
			e := s.event(siteEventType)
			e.Subject = strconv.Itoa(i)
			_, errs[i] = s.client.Append(ctx, stream, event.ExpectAny, e)
			acknowledged[i] = time.Now()
		})
	}
	running.Wait()
	return acknowledged, errors.Join(errs...)
}
