package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/edri-io/edri/integration/cluster"
)

// settings are the command's flags.
type settings struct {
	binaries, dir string
	old, postgres string
	oldSDK, rates string
	only, cases   string
	rounds        int
	duration      time.Duration
	producers     string
	kills         int
	fullEvents    int
	steady        time.Duration
	orderEvents   int
	sizes         string
	large, hog    bool
	nodes         int
}

func (s *settings) declare(flags *flag.FlagSet) {
	flags.StringVar(&s.binaries, "bin", "bin", "folder of edri and edri-server")
	flags.StringVar(&s.old, "old", "", "folder of another version's edri and edri-server, for versions, apply and runs")
	flags.StringVar(&s.oldSDK, "old-sdk", "", "folder sdk of the source of -old; with it, versions compares Python and TypeScript too")
	flags.StringVar(&s.rates, "rates", allRates, "what versions compares")
	flags.StringVar(&s.postgres, "postgres", "", "URL of a PostgreSQL database, for dbos and steps (default: a temporary server)")
	flags.StringVar(&s.dir, "dir", "", "folder for the nodes' data, on the disk to measure (default: a temporary one)")
	flags.StringVar(&s.only, "only", strings.Join(usual, ","), "parts to measure, separated by commas")
	flags.StringVar(&s.cases, "cases", "", "regular expression for the cases of scale, such as keys/list or /Python (default: all)")
	flags.IntVar(&s.rounds, "rounds", 3, "rounds of append and read")
	flags.DurationVar(&s.duration, "duration", 3*time.Second, "of each measurement of append")
	flags.StringVar(&s.producers, "producers", "1,64,256,1024", "numbers of closed-loop producers")
	flags.IntVar(&s.kills, "kills", 20, "leader kills to measure failover by")
	flags.IntVar(&s.fullEvents, "full", 1_000_000, "least number of events in the history for restart and memory; the deduplication window's size fills it")
	flags.IntVar(&s.orderEvents, "orders", 1_000_000, "events of orders for where and history, a multiple of 1,000")
	flags.StringVar(&s.sizes, "sizes", "1000000,10000000", "numbers of events for growth")
	flags.BoolVar(&s.large, "large", false, "measure growth with 100 million events too, which take 50 GB of the disk for each node")
	flags.IntVar(&s.nodes, "nodes", 3, "nodes of the cluster; 1 lets growth fit on a smaller disk")
	flags.BoolVar(&s.hog, "hog", false, "take a whole processor beside the nodes during elections")
	flags.DurationVar(&s.steady, "steady", 5*time.Minute, "of the load of elections")
	flags.Usage = func() {
		fmt.Fprintln(flags.Output(), "bench starts nodes on this machine and measures them.\n\nParts:")
		for _, p := range all {
			fmt.Fprintf(flags.Output(), "  %-14s %s\n", p.name, p.about)
		}
		fmt.Fprintln(flags.Output(), "\nFlags:")
		flags.PrintDefaults()
	}
}

// parts returns the names of the parts to measure.
func (s *settings) parts() ([]string, error) {
	parts := strings.Split(s.only, ",")
	for _, name := range parts {
		if !slices.Contains(names(), name) {
			return nil, fmt.Errorf("-only %s: there is no such part, but %s", name, strings.Join(names(), ", "))
		}
	}
	return parts, nil
}

func main() {
	var s settings
	s.declare(flag.CommandLine)
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, s); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		stop()
		os.Exit(1)
	}
}

func run(ctx context.Context, s settings) (err error) {
	if args := flag.Args(); len(args) == 6 && args[1] == "scale" {
		return runAsClient(ctx, args)
	}
	parts, err := s.parts()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp(s.dir, "edri-bench-*")
	if err != nil {
		return err
	}
	c, err := cluster.Start(ctx, cluster.Config{Dir: dir, Binaries: s.binaries, Nodes: s.nodes})
	if err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	defer func() { err = errors.Join(err, c.Close(), os.RemoveAll(dir)) }()
	if err := c.WaitReady(ctx); err != nil {
		return err
	}
	b := &bench{settings: s, dir: dir, cluster: c}
	for _, p := range all {
		if !slices.Contains(parts, p.name) {
			continue
		}
		if err := p.run(b, ctx); err != nil {
			return fmt.Errorf("measure %s: %w", p.name, err)
		}
	}
	return nil
}

// all are the parts, in the order in which they are measured on one cluster:
// each finds the events that those before it have stored.
var all = []struct {
	name  string
	run   func(*bench, context.Context) error
	about string
}{
	{"idle", (*bench).idle, "memory and processor time of idle nodes with nothing stored"},
	{"append", (*bench).append, "durable appends, and the limit of the disk"},
	{"read", (*bench).read, "scans of the whole history, decoded in the client"},
	{"restart", (*bench).restart, "restart of all nodes with -full events, until all are ready"},
	{"memory", (*bench).fullMemory, "memory with -full events stored, and then under 1,024 producers"},
	{"failover", (*bench).failover, "time from SIGKILL of the leader to the first acknowledged write"},
	{"waits", (*bench).waits, "processor time of a node for 50,000 runs that wait for events, divided by that for 5,000"},
	{"elections", (*bench).elections, "elections during -steady of load by 256 producers"},
	{"growth", (*bench).growth, "space, cold start, queries and appends at each of -sizes; the defaults need 20 GB"},
	{"followers", (*bench).followers, "delay of a tail at a follower divided by that at the leader; beside etcd after 'make peers'"},
	{"peers", (*bench).peers, "appends and deliveries beside those of NATS and etcd, after 'make peers'"},
	{"distance", (*bench).distance, "round trips of calls and steps, and rates at a round trip of 2 ms, beside NATS and etcd; after 'make peers'"},
	{"large", (*bench).largeEvents, "appends of 16 KiB beside NATS, after 'make peers'"},
	{"blobs", (*bench).blobs, "puts of 64 MiB beside the object store of NATS, and the p99 of appends beside them; after 'make peers'"},
	{"scattered", (*bench).scattered, "puts of random keys at 700,000 keys, divided by the first 100,000; beside etcd after 'make peers'"},
	{"capped", (*bench).capped, "writes with a state four times a node's memory, divided by the same with memory to spare; beside etcd after 'make peers'; needs 6 GB and the right to make cgroups"},
	{"waiting", (*bench).waiting, "memory of a node with 192 MiB while two million runs wait for a worker; needs 4 GB and the right to make cgroups"},
	{"dbos", (*bench).dbos, "runs of three steps beside DBOS's Go SDK, after 'make peers outside'"},
	{"steps", (*bench).steps, "runs of three steps in each SDK, beside the TypeScript SDKs of DBOS and Restate; after 'make peers outside'"},
	{"chat", (*bench).chat, "bytes of the history of a long conversation, divided by the bytes of its messages"},
	{"output", (*bench).output, "tokens that 64 TypeScript runs stream to their readers, beside DBOS's streams; after 'make peers outside'"},
	{"versions", (*bench).versions, "this version's rates divided by those of -old"},
	{"apply", (*bench).apply, "processor time of apply on recorded appends and runs; with -old and -old-sdk, divided by that version's"},
	{"runs", (*bench).runs, "the nodes' processor time for a Go run, divided by that of the version -old and -old-sdk"},
	{"gateway", (*bench).gateway, "requests and pages, each beside the simplest way to do the same"},
	{"archive", (*bench).archive, "rate and memory during -full appends with an archive, divided by the same without; its lag; a replay"},
	{"sql", (*bench).sql, "processor time of groups and joins on 200,000 events, divided by DuckDB's; after 'make outside'"},
	{"where", (*bench).where, "time of searches in -orders events, divided by PostgreSQL's; after 'make outside'"},
	{"history", (*bench).history, "exports of -orders events, appends beside searches, and subscriptions with filters; after 'make outside'"},
	{"scale", (*bench).scale, "each feature through each interface, at a usual size and at ten times that size; -cases selects some"},
}

// usual are the parts that are measured unasked: all but the longest.
var usual = names()[:7]

func names() []string {
	var list []string
	for _, p := range all {
		list = append(list, p.name)
	}
	return list
}

// bench measures one cluster.
type bench struct {
	settings
	dir     string
	cluster *cluster.Cluster
	// roundTrip is the delay that proxies add in front of the other systems' servers; 0: no proxies.
	roundTrip time.Duration
}

// edri runs the command line, its output being this command's.
func (b *bench) edri(ctx context.Context, args ...string) error {
	return edri(ctx, b.cluster, os.Stdout, args...)
}

func edri(ctx context.Context, c *cluster.Cluster, out io.Writer, args ...string) error {
	return edriAs(ctx, c, nil, out, args...)
}

// edriAs is edri with further environment, as NAME=value.
func edriAs(ctx context.Context, c *cluster.Cluster, env []string, out io.Writer, args ...string) error {
	args = append([]string{"--server", strings.Join(c.URLs(), ",")}, args...)
	cmd := exec.CommandContext(ctx, c.Edri(), args...)
	cmd.Stdout, cmd.Stderr, cmd.Env = out, os.Stderr, append(os.Environ(), env...)
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("run edri %s: %w", strings.Join(args, " "), err)
	}
	return nil
}

// append measures appends beside the disk's own limit.
func (b *bench) append(ctx context.Context) error {
	return b.observe(ctx, "appends", "bench", "append", "--limit-dir", b.dir, "--producers", b.producers,
		"--rounds", strconv.Itoa(b.rounds), "--duration", b.duration.String())
}

// gateway measures requests and pages, each beside its floor.
func (b *bench) gateway(ctx context.Context) error {
	return b.edri(ctx, "bench", "gateway", "--rounds", strconv.Itoa(b.rounds), "--duration", b.duration.String())
}

// elections keeps up a load for long, without pauses for the disk's own limit.
func (b *bench) elections(ctx context.Context) error {
	if b.hog {
		defer spin()()
	}
	return b.observe(ctx, fmt.Sprintf("%v of load by 256 producers", b.steady), "bench", "append",
		"--producers", "256", "--rounds", "1", "--duration", b.steady.String())
}

// spin keeps a processor busy until stop is called.
func spin() (stop func()) {
	var stopped atomic.Bool
	var spinning sync.WaitGroup
	spinning.Go(func() {
		for !stopped.Load() {
		}
	})
	return func() { stopped.Store(true); spinning.Wait() }
}

// observe runs the command line and tells how much memory the nodes took and whether the
// leadership changed meanwhile.
func (b *bench) observe(ctx context.Context, what string, args ...string) error {
	before, err := b.term(ctx)
	if err != nil {
		return err
	}
	peak := b.watchMemory(ctx)
	err = b.edri(ctx, args...)
	most := peak()
	if err != nil {
		return err
	}
	after, err := b.term(ctx)
	if err != nil {
		return err
	}
	fmt.Printf("%s: %d elections; anonymous memory per node at most %s\n", what, after-before, mebibytes(most))
	return nil
}

func (b *bench) term(ctx context.Context) (uint64, error) {
	leader, err := b.cluster.Leader(ctx)
	if err != nil {
		return 0, err
	}
	status, err := leader.Status(ctx)
	return status.Term, err
}

// read measures scans of the whole history.
func (b *bench) read(ctx context.Context) error {
	if _, err := b.fill(ctx); err != nil {
		return err
	}
	return b.edri(ctx, "bench", "read", "--rounds", strconv.Itoa(b.rounds))
}
