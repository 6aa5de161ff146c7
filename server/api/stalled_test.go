package api

import (
	"bytes"
	"fmt"
	"io"
	"iter"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/managers/kv"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/reading"
)

// The values are together larger than the buffers of a connection.
const stalledValues, stalledValueBytes = 200, 100_000

// serveLargeKeys serves a node whose history has only the changes of large keys.
func serveLargeKeys(t *testing.T) *fixture {
	table := timers.New()
	machines, err := core.NewMux(table, kv.New(table))
	if err != nil {
		t.Fatal(err)
	}
	node := newNodeWith(t, machines)
	node.lead()
	f := serveNode(t, node, Config{Keys: true, Lifetime: t.Context()}, time.Second)
	for n := range stalledValues {
		value := bytes.Repeat([]byte{'x'}, stalledValueBytes)
		if _, err := f.client.Bucket(kv.DefaultBucket).Put(testContext(t), fmt.Sprint(n), value, client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	return f
}

// stall begins a reader that reads nothing until its function is called. The function checks what the reader gets.
type stall func(f *fixture) (finish func())

func stallSequence(positions func(f *fixture) iter.Seq[event.Position]) stall {
	return func(f *fixture) func() {
		next, stop := iter.Pull(positions(f))
		f.t.Cleanup(stop)
		first, _ := next()
		return func() {
			for want := first + 1; want < first+stalledValues; want++ {
				if got, _ := next(); got != want {
					f.t.Fatalf("the reader continues with position %d, want %d", got, want)
				}
			}
		}
	}
}

func tailedPositions(f *fixture) iter.Seq[event.Position] {
	return func(yield func(event.Position) bool) {
		for e, err := range f.client.Tail(testContext(f.t), client.Query{From: 1, Stream: kv.StreamPrefix + kv.DefaultBucket}) {
			if err != nil || !yield(e.Position) {
				return
			}
		}
	}
}

func watchedPositions(f *fixture) iter.Seq[event.Position] {
	return func(yield func(event.Position) bool) {
		w := f.client.Bucket(kv.DefaultBucket).Watch(testContext(f.t), client.WatchOptions{From: 1})
		defer w.Close()
		for w.Next() {
			for _, change := range w.Changes() {
				if !yield(change.Revision) {
					return
				}
			}
		}
	}
}

// stallText checks that the node closes the connection without the last chunk, so that nobody takes the answer for whole.
func stallText(query, accept string) stall {
	return func(f *fixture) func() {
		conn := f.dial()
		f.t.Cleanup(func() { _ = conn.Close() })
		_ = conn.(*net.TCPConn).SetReadBuffer(64 << 10)
		fmt.Fprintf(conn, "GET /v1/events?from=1&%s HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: %s\r\n\r\n", query, accept)
		return func() {
			_ = conn.SetReadDeadline(time.Now().Add(time.Minute))
			if text, err := io.ReadAll(conn); err != nil || bytes.HasSuffix(text, []byte("\r\n0\r\n\r\n")) {
				f.t.Errorf("got %d bytes and %v, want an answer that breaks off", len(text), err)
			}
		}
	}
}

func TestStalledReadersShareOneBudget(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for name, begin := range map[string]stall{
		"tail":               stallSequence(tailedPositions),
		"watch":              stallSequence(watchedPositions),
		"lines":              stallText("follow=true", "application/x-ndjson"),
		"server-sent events": stallText("follow=true", "text/event-stream"),
		"batch":              stallText("limit=1000", "application/cloudevents-batch+json"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := serveLargeKeys(t)
			budget := f.service.Readers
			finish := begin(f)
			f.awaitBudget("the reader stalls", func() bool {
				held, sent := budget.Held(), value(t, f.service.Metrics.EventsRead)
				<-time.After(200 * time.Millisecond)
				return held > 0 && held == budget.Held() && sent == value(t, f.service.Metrics.EventsRead)
			})
			// This send stands for readers that stall later, and leave no room for the first one.
			_ = budget.Send(new(deadlineCount), int(budget.Bytes), func() error {
				f.awaitBudget("the node ends the first stream", func() bool { return !budget.IsExceeded() })
				return nil
			})
			finish()
		})
	}
}

func (f *fixture) awaitBudget(what string, holds func() bool) {
	f.t.Helper()
	for end := time.Now().Add(time.Minute); !holds(); <-time.After(10 * time.Millisecond) {
		if time.Now().After(end) {
			f.t.Fatalf("waited in vain until %s; readers hold %d bytes", what, f.service.Readers.Held())
		}
	}
}

type deadlineCount struct{ atomic.Int32 }

func (d *deadlineCount) SetWriteDeadline(time.Time) error {
	d.Add(1)
	return nil
}

func TestAHealthyReaderGoesOnInSmallBatchesWhileHalfOfTheBudgetIsUsed(t *testing.T) {
	t.Parallel()
	const events = 2000
	f := serve(t, Config{})
	f.fill(events)
	budget := f.service.Readers
	budget.Patience = time.Hour
	_ = budget.Send(new(deadlineCount), int(budget.Bytes)/2+1, func() error {
		if got := f.positions(client.Query{Stream: "s"}); len(got) != events || !slices.IsSorted(got) {
			t.Errorf("got %d events, want %d in order", len(got), events)
		}
		scan, err := reading.NewScan(f.node, &edriv1.ReadRequest{Stream: "s"}, false)
		if err != nil {
			t.Fatal(err)
		}
		got, _, err := reading.NextBatch(t.Context(), f.service.Service, scan, func(*log.Record) (int, error) { return 1000, nil })
		if err != nil || got*1000 > backend.SmallBatch {
			t.Errorf("a batch has %d events of 1,000 bytes, and the error %v", got, err)
		}
		return nil
	})
}

func TestTheBudgetEndsOnlyTheOldestStreamsThatExceedIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const batch = 1 << 20
		budget := &backend.ReaderBudget{Bytes: 3 * batch, Patience: time.Second}
		streams := make([]deadlineCount, 10)
		stalled := make(chan struct{})
		for i := range streams {
			go budget.Send(&streams[i], batch, func() error { <-stalled; return nil })
			time.Sleep(time.Millisecond)
		}
		expect := func(ended int) {
			t.Helper()
			for i := range streams {
				if got := streams[i].Load() > 0; got != (i < ended) {
					t.Errorf("stream %d is ended: %t, want only the first %d", i, got, ended)
				}
			}
		}
		expect(0)
		time.Sleep(time.Hour)
		expect(7)
		if got := budget.Held(); got != 3*batch {
			t.Errorf("%d bytes are held, want %d", got, 3*batch)
		}
		close(stalled)
		synctest.Wait()
		if got := budget.Held(); got != 0 {
			t.Errorf("%d bytes are held after all writes have returned", got)
		}
	})
}
