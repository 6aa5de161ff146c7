package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/workflows"
)

// openers begin idle readers at the same time.
const openers = 32

// idleKind is a kind of reader that waits at the journal's end.
type idleKind struct {
	name string
	// open returns when reader i waits. The reader ends with ctx.
	open func(r *idleReaders, ctx context.Context, i int64) error
	// write makes a commit that concerns no reader.
	write func(ctx context.Context, c *client.Client) error
}

var idleKinds = []idleKind{
	{"tails by SSE", (*idleReaders).openEventStream, appendToOther},
	{"tails of a Go client", (*idleReaders).openTail, appendToOther},
	{"watches of keys", (*idleReaders).openWatch, func(ctx context.Context, c *client.Client) error {
		_, err := c.Bucket("default").Put(ctx, "other", make([]byte, messageBytes), client.PutOptions{})
		return err
	}},
	{"waits for runs", (*idleReaders).openWait, appendToOther},
}

func appendToOther(ctx context.Context, c *client.Client) error { return appendOne(ctx, c, "other") }

// tails tells what idle readers cost a node: processor time for each commit of one producer, and memory.
func (b *bench) tails(ctx context.Context) error {
	for _, kind := range idleKinds {
		if err := b.besideIdle(ctx, kind); err != nil {
			return fmt.Errorf("%s: %w", kind.name, err)
		}
	}
	return nil
}

func (b *bench) besideIdle(ctx context.Context, kind idleKind) (err error) {
	dir, err := os.MkdirTemp(b.dir, "tails")
	if err != nil {
		return err
	}
	c, err := cluster.Start(ctx, cluster.Config{Dir: dir, Binaries: b.binaries, Nodes: 1})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.Close(), os.RemoveAll(dir)) }()
	if err := c.WaitReady(ctx); err != nil {
		return err
	}
	r := &idleReaders{cluster: c, node: c.Nodes()[0]}
	if r.client, err = client.New(client.Config{Servers: c.URLs()}); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		r.running.Wait()
		err = errors.Join(err, r.client.Close())
	}()
	alone, err := r.costOfCommit(ctx, kind, b.duration)
	opened := 0
	for _, n := range []int{b.idleReaders / 10, b.idleReaders} {
		if err == nil {
			err = eachBy(openers, n-opened, func(i int64) error { return kind.open(r, ctx, int64(opened)+i) })
		}
		opened = n
		if err == nil {
			err = r.report(ctx, kind, n, alone, b.duration)
		}
	}
	return err
}

// idleReaders are the readers of one node.
type idleReaders struct {
	cluster *cluster.Cluster
	node    *cluster.Node
	client  *client.Client
	running sync.WaitGroup
	defined sync.Once
}

func (r *idleReaders) report(ctx context.Context, kind idleKind, n int, alone cost, d time.Duration) error {
	beside, err := r.costOfCommit(ctx, kind, d)
	if err != nil {
		return err
	}
	memory, err := (&bench{cluster: r.cluster}).memory()
	fmt.Printf("%d idle %s: %.0f us of the node's CPU a commit at %.0f commits/s, %.2f of that without them; anonymous memory %s\n",
		n, kind.name, beside.cpu, beside.rate, beside.cpu/alone.cpu, mebibytes(memory))
	return err
}

// costOfCommit measures one producer. The progress that idle tails send every 5 s counts too.
func (r *idleReaders) costOfCommit(ctx context.Context, kind idleKind, d time.Duration) (cost, error) {
	producer, err := client.New(client.Config{Servers: []string{r.node.URL()}})
	if err != nil {
		return cost{}, err
	}
	defer producer.Close()
	before, err := processorTime(r.node)
	commits := 0
	for began := time.Now(); err == nil && time.Since(began) < d; commits++ {
		err = kind.write(ctx, producer)
	}
	if err != nil {
		return cost{}, err
	}
	after, err := processorTime(r.node)
	return cost{rate: float64(commits) / d.Seconds(), cpu: float64((after - before).Microseconds()) / float64(commits)}, err
}

func (r *idleReaders) openEventStream(ctx context.Context, i int64) error {
	host := strings.TrimPrefix(r.node.URL(), "http://")
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", host)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	_, err = fmt.Fprintf(conn, "GET /v1/events?follow=true&stream=idle/%d HTTP/1.1\r\nHost: %s\r\nAccept: text/event-stream\r\n\r\n", i, host)
	if err != nil {
		return err
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the node answered %s", response.Status)
	}
	r.running.Go(func() { _, _ = io.Copy(io.Discard, conn) })
	return nil
}

// openTail reads one event, to know that the tail has begun.
func (r *idleReaders) openTail(ctx context.Context, i int64) error {
	stream := fmt.Sprint("idle/", i)
	if err := appendOne(ctx, r.client, stream); err != nil {
		return err
	}
	tail := r.client.OpenTail(ctx, client.Query{Stream: stream})
	if !tail.Next() {
		return tail.Err()
	}
	r.running.Go(func() { tail.Next() })
	return nil
}

// openWatch reads one change, to know that the watch has begun.
func (r *idleReaders) openWatch(ctx context.Context, i int64) error {
	bucket, key := r.client.Bucket("default"), fmt.Sprint("idle/", i)
	position, err := bucket.Put(ctx, key, nil, client.PutOptions{})
	if err != nil {
		return err
	}
	watch := bucket.Watch(ctx, client.WatchOptions{Key: key, From: position})
	if !watch.Next() {
		return watch.Err()
	}
	r.running.Go(func() { watch.Next() })
	return nil
}

// openWait starts a run that no worker takes, and waits for its end.
func (r *idleReaders) openWait(ctx context.Context, i int64) (err error) {
	r.defined.Do(func() { err = r.client.Define(ctx, workflows.Definition{Name: "bench-idle", Version: 1}) })
	if err != nil {
		return err
	}
	run, _, err := r.client.StartRun(ctx, workflows.Start{ID: fmt.Sprint("idle-", i), Type: "bench-idle"})
	if err == nil {
		r.running.Go(func() { _, _ = r.client.WaitRun(ctx, run) }) // ends with ctx
	}
	return err
}
