package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/bench/internal/spaced"
	"github.com/edri-io/edri/internal/base/sample"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

const (
	manyClients = 32
	// tripName is the key that clients get, and the type of their requests.
	tripName = "bench.trip"
	// settleTime lets a new client choose its node.
	settleTime = 3 * time.Second
	tripSteps  = 4
)

// countTrips prints the table of round trips. A handler in Go answers the requests of all languages.
func (d *distant) countTrips(ctx context.Context) error {
	others, err := otherLanguages(ctx)
	if err != nil {
		return err
	}
	// This client only prepares and observes, so its reads bypass the proxies.
	c, err := client.New(client.Config{Servers: d.cluster.URLs()})
	if err != nil {
		return err
	}
	defer c.Close()
	stop, err := answerTrips(ctx, c)
	if err != nil {
		return err
	}
	defer stop()
	fmt.Printf("round trips of %v, medians for 1 and for %d clients:\n", d.roundTrip, manyClients)
	fmt.Printf("%-30s%-12s%-12s%-12s%s\n", "", "append", "get", "request", "step")
	for i, lang := range append([]language{{name: "Go"}, {name: "Go"}}, others...) {
		if err := d.tripsOf(ctx, c, lang, i == 0); err != nil {
			return fmt.Errorf("%s: %w", lang.name, err)
		}
	}
	if err := d.tripsOfPeer(ctx, "etcd", d.etcd, "spaced-append", "spaced-get"); err != nil {
		return err
	}
	return d.tripsOfPeer(ctx, "NATS", d.nats, "spaced-append")
}

// answerTrips answers requests until stop is called. Its stream goes to the leader's advertised proxy.
func answerTrips(ctx context.Context, c *client.Client) (stop func(), err error) {
	s := event.Subscription{Name: "trips", Filter: event.Filter{Exact: map[string]string{"type": tripName}}}
	if _, err := c.CreateSubscription(ctx, s, managers.Start{Now: true}); err != nil {
		return nil, err
	}
	answer := func(context.Context, managers.Delivery) managers.Settlement {
		return managers.Settlement{Effects: managers.Effects{Response: &event.Event{Source: "/bench", Type: "bench.answer"}}}
	}
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan error)
	go func() { ended <- c.Consume(ctx, s.Name, managers.Consumer{Concurrency: manyClients, Handle: answer}) }()
	return func() { cancel(); <-ended }, nil // if the handler fails, the requests fail too
}

func (d *distant) tripsOfPeer(ctx context.Context, name string, p *peer, works ...string) error {
	var row []time.Duration
	for _, work := range works {
		for _, clients := range []int{1, manyClients} {
			figure, err := d.load(p, work)(ctx, clients)
			if err != nil {
				return err
			}
			row = append(row, figure.P50)
		}
	}
	d.printTrips(name+", at its leader", row)
	return nil
}

func (d *distant) tripsOf(ctx context.Context, c *client.Client, lang language, leaderFirst bool) error {
	ctx, cancel := context.WithTimeout(ctx, 8*d.duration+2*time.Minute)
	defer cancel()
	servers, err := d.servers(ctx, leaderFirst)
	if err != nil {
		return err
	}
	name := lang.name + ", follower first"
	if leaderFirst {
		name = lang.name + ", leader first"
	}
	l := &languageBench{bench: d.bench, client: c}
	return l.withWorker(ctx, lang, servers, func() error {
		calls, err := d.callLatencies(ctx, lang, servers)
		if err != nil {
			return err
		}
		steps, err := d.medians(ctx, l.stepLatency(c.RunWaiter()))
		d.printTrips(name, append(calls, steps...))
		return err
	})
}

// medians returns the latency of each call for one client, and for many.
func (d *distant) medians(ctx context.Context, calls ...spaced.Call) (row []time.Duration, err error) {
	for _, call := range calls {
		for _, clients := range []int{1, manyClients} {
			median, err := spaced.Median(ctx, clients, d.duration, call)
			if err != nil {
				return nil, err
			}
			row = append(row, median)
		}
	}
	return row, nil
}

// callLatencies returns the medians of append, get and request.
func (d *distant) callLatencies(ctx context.Context, lang language, servers []string) (row []time.Duration, err error) {
	if lang.command == nil {
		c, err := openCallers(ctx, servers, manyClients)
		if err != nil {
			return nil, err
		}
		defer c.close()
		return d.medians(ctx, spaced.Timed(c.append), spaced.Timed(c.get), spaced.Timed(c.request))
	}
	cmd := exec.CommandContext(ctx, lang.command[0], lang.command[1], "trips", fmt.Sprint(d.duration.Seconds()))
	cmd.Env, cmd.Stderr = append(os.Environ(), lang.environment(servers)...), os.Stderr
	out, err := cmd.Output()
	if err == nil {
		err = json.Unmarshal(out, &row)
	}
	return row, err
}

// stepLatency measures the time from one step's commit to the next, by the stamps in a run's history.
func (l *languageBench) stepLatency(waiter *client.RunWaiter) spaced.Call {
	return func(ctx context.Context, _, _ int) (time.Duration, error) {
		run, err := l.runSteps(ctx, waiter, tripSteps)
		if err != nil {
			return 0, err
		}
		var stamps []time.Time
		for e, err := range l.client.Tail(ctx, client.Query{Stream: workflows.HistoryStream(run.ID), From: 1}) {
			if err != nil {
				return 0, err
			}
			if e.Type == workflows.HistoryPrefix+workflows.KindStepCompleted {
				stamps = append(stamps, e.Stamp)
			}
			if len(stamps) == tripSteps {
				return e.Stamp.Sub(stamps[0]) / (tripSteps - 1), nil
			}
		}
		return 0, errors.New("the run's history lacks steps")
	}
}

// callers are Go clients, each with its own connections.
type callers []*client.Client

// openCallers returns clients that have a session, and have had time to choose their node.
func openCallers(ctx context.Context, servers []string, count int) (c callers, err error) {
	for range count {
		next, err := client.New(client.Config{Servers: servers})
		if err != nil {
			c.close()
			return nil, err
		}
		c = append(c, next)
	}
	_, err = closedLoop(count, settleTime, func(i int) error {
		_, err := c[i].Bucket("default").Put(ctx, tripName, []byte("1"), client.PutOptions{})
		return errors.Join(err, c.get(ctx, i, 0))
	})
	if err != nil {
		c.close()
	}
	return c, err
}

func (c callers) close() {
	for _, each := range c {
		_ = each.Close() // it never fails
	}
}

func (c callers) append(ctx context.Context, i, _ int) error {
	const peersBytes = 256
	e := event.Event{Source: "/bench", Type: languageType, DataContentType: "application/json", Data: sample.Order(peersBytes)}
	_, err := c[i%len(c)].Append(ctx, "bench/"+strconv.Itoa(i), event.ExpectAny, e)
	return err
}

func (c callers) get(ctx context.Context, i, _ int) error {
	_, err := c[i%len(c)].Bucket("default").Get(ctx, tripName, client.KeyReadOptions{})
	return err
}

func (c callers) request(ctx context.Context, i, _ int) error {
	_, err := c[i%len(c)].Call(ctx, "", event.Event{Source: "/bench", Type: tripName}, client.CallOptions{})
	return err
}
