package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	measured "github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/line"
)

const (
	// regionTrip is so long that a latency divided by it is a count of round trips.
	regionTrip = 100 * time.Millisecond
	zoneTrip   = 2 * time.Millisecond
)

// distant has edri, etcd and NATS, with the same round trip between any two processes.
type distant struct {
	*bench
	urls       []string // of the nodes' proxies, in the order of the nodes
	etcd, nats *peer
}

// distance counts the round trips of calls, and measures rates at the distance between zones.
func (b *bench) distance(ctx context.Context) error {
	if err := b.needs("nats-server", "etcd", "peers"); err != nil {
		return err
	}
	if err := b.atDistance(ctx, regionTrip, (*distant).countTrips); err != nil {
		return err
	}
	return b.atDistance(ctx, zoneTrip, (*distant).compareRates)
}

// openLine returns proxies that add a round trip to some addresses.
func openLine(roundTrip time.Duration, addresses ...string) (*line.Line, error) {
	l, err := line.Open(addresses...)
	if err == nil {
		l.Set(line.Fault{Delay: roundTrip / 2})
	}
	return l, err
}

// atDistance starts all three systems behind proxies, and measures them.
func (b *bench) atDistance(ctx context.Context, roundTrip time.Duration, measure func(*distant, context.Context) error) (err error) {
	dir, err := os.MkdirTemp(b.dir, "distance")
	if err != nil {
		return err
	}
	c, err := cluster.New(cluster.Config{Dir: dir, Binaries: b.binaries, Nodes: peerNodes, RoundTrip: roundTrip})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	d := &distant{bench: &bench{settings: b.settings, dir: dir, cluster: c, roundTrip: roundTrip}}
	d.duration = b.duration * 2 / 3 // this part has over sixty measurements
	for _, n := range c.Nodes() {
		l, err := openLine(roundTrip, n.API)
		if err != nil {
			return err
		}
		defer l.Close()
		n.SetArgs(func(args []string) []string { return append(args, "--advertise", l.Addresses()[0]) })
		d.urls = append(d.urls, "http://"+l.Addresses()[0])
	}
	if err := c.StartAll(ctx); err != nil {
		return err
	}
	if d.etcd, err = d.startEtcd(); err != nil {
		return err
	}
	defer d.etcd.end()
	if d.nats, err = d.startNATS(); err != nil {
		return err
	}
	defer d.nats.end()
	if err := c.WaitReady(ctx); err != nil {
		return err
	}
	return d.countingElections(ctx, measure)
}

func (d *distant) countingElections(ctx context.Context, measure func(*distant, context.Context) error) error {
	before, err := d.term(ctx)
	if err != nil {
		return err
	}
	if err := measure(d, ctx); err != nil {
		return err
	}
	after, err := d.term(ctx)
	if err == nil && after != before {
		fmt.Printf("edri had %d elections meanwhile, so repeat this measurement on a quiet machine\n", after-before)
	}
	return err
}

// servers returns the nodes' URLs, with the leader's URL first or last.
func (d *distant) servers(ctx context.Context, leaderFirst bool) ([]string, error) {
	leader, err := d.cluster.Leader(ctx)
	var first, rest []string
	for i, n := range d.cluster.Nodes() {
		if (n == leader) == leaderFirst {
			first = append(first, d.urls[i])
		} else {
			rest = append(rest, d.urls[i])
		}
	}
	return append(first, rest...), err
}

// compareRates measures closed loops. The other systems' clients connect to their leader.
func (d *distant) compareRates(ctx context.Context) error {
	servers, err := d.servers(ctx, false)
	if err != nil {
		return err
	}
	callers, err := openCallers(ctx, servers, 1)
	if err != nil {
		return err
	}
	defer callers.close()
	loop := func(do func(context.Context, int, int) error) measurement {
		return func(ctx context.Context, clients int) (measured.Figure, error) {
			return measured.Loop(ctx, clients, 500*time.Millisecond, d.duration, do) // the peers warm up as long
		}
	}
	compare := func(what string, clients []int, systems ...system) error {
		what = fmt.Sprintf("%s at a round trip of %v", what, d.roundTrip)
		return d.inTurn(ctx, what, systems, clients, func(s system) measurement { return s.run })
	}
	err = compare("durable appends", []int{1, underWay}, system{name: "edri", run: loop(callers.append)},
		system{name: "NATS", run: d.load(d.nats, "append")}, system{name: "etcd", run: d.load(d.etcd, "append")})
	if err != nil {
		return err
	}
	return compare("linearizable gets", []int{underWay}, system{name: "edri", run: loop(callers.get)},
		system{name: "etcd", run: d.load(d.etcd, "get")})
}

// printTrips prints a row of the table. Each two latencies, for one client and for many, make a cell.
func (d *distant) printTrips(name string, latencies []time.Duration) {
	row := fmt.Sprintf("%-30s", name)
	for i := 0; i+1 < len(latencies); i += 2 {
		trip := d.roundTrip.Seconds()
		row += fmt.Sprintf("%-12s", fmt.Sprintf("%.1f, %.1f", latencies[i].Seconds()/trip, latencies[i+1].Seconds()/trip))
	}
	fmt.Println(strings.TrimSpace(row))
}
