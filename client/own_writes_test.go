package client_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"net/http"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/priorwrites"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

// follower is a transport that gives a node a second URL, which a client takes for a follower's. It records the
// freshness for which each read asks.
type follower struct {
	next   http.Transport
	host   atomic.Value // of the node
	cutOff atomic.Bool  // only stale reads get an answer

	mu    sync.Mutex
	asked []string
}

func viaFollower(t *testing.T, url string) (*client.Client, *follower) {
	t.Helper()
	f := new(follower)
	f.next.Protocols = new(http.Protocols)
	f.next.Protocols.SetUnencryptedHTTP2(true)
	t.Cleanup(f.next.CloseIdleConnections)
	f.moveTo(url)
	return newClient(t, client.Config{Servers: []string{url + "/follower"}, HTTPClient: &http.Client{Transport: f}}), f
}

func newClient(t *testing.T, cfg client.Config) *client.Client {
	t.Helper()
	cfg.Logger = slog.New(slog.NewTextHandler(t.Output(), nil))
	c, err := client.New(cfg)
	succeed(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func (f *follower) moveTo(url string) { f.host.Store(strings.TrimPrefix(url, "http://")) }

func (f *follower) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Host, r.URL.Path, r.Host = f.host.Load().(string), strings.TrimPrefix(r.URL.Path, "/follower"), ""
	asked, err := freshnessOf(r)
	if err != nil {
		return nil, err
	}
	if asked != "" {
		f.mu.Lock()
		f.asked = append(f.asked, asked)
		f.mu.Unlock()
		if f.cutOff.Load() && asked != "stale" {
			<-r.Context().Done()
			return nil, r.Context().Err()
		}
	}
	return f.next.RoundTrip(r)
}

// freshnessOf returns "" if a request has no consistency.
func freshnessOf(r *http.Request) (string, error) {
	found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(path.Dir(r.URL.Path)[1:] + "." + path.Base(r.URL.Path)))
	if err != nil {
		return "", err
	}
	method := found.(protoreflect.MethodDescriptor)
	typ, err := protoregistry.GlobalTypes.FindMessageByName(method.Input().FullName())
	if err != nil {
		return "", err
	}
	m := typ.New().Interface()
	read, isRead := m.(interface{ GetConsistency() edriv1.Consistency })
	if !isRead || method.IsStreamingClient() {
		return "", nil
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return "", err
	}
	_ = r.Body.Close()
	r.Body = io.NopCloser(bytes.NewReader(body))
	if method.IsStreamingServer() {
		body = body[5:] // the envelope
	}
	err = proto.Unmarshal(body, m)
	if read.GetConsistency() == edriv1.Consistency_CONSISTENCY_LINEARIZABLE {
		return "linearizable", err
	}
	if placed, ok := m.(interface{ GetMinPosition() uint64 }); ok && placed.GetMinPosition() > 0 {
		return fmt.Sprint("position ", placed.GetMinPosition()), err
	}
	return "stale", err
}

// expect makes a read, and compares the freshness of its requests.
func (f *follower) expect(t *testing.T, what string, read func() error, want string) {
	t.Helper()
	f.mu.Lock()
	f.asked = nil
	f.mu.Unlock()
	if err := read(); err != nil && event.CodeOf(err) != event.CodeNotFound {
		t.Errorf("%s: %v", what, err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if got := strings.Join(f.asked, ", "); got != want {
		t.Errorf("%s: asked for %q, want %q", what, got, want)
	}
}

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func errorOf[T any](_ T, err error) error { return err }

func firstError[T any](list iter.Seq2[T, error]) error {
	for _, err := range list {
		return err
	}
	return nil
}

var placed = event.Event{Source: "/shop", Type: "placed"}

// appendOne returns the freshness that a read needs to see the event.
func appendOne(t *testing.T, c *client.Client) string {
	t.Helper()
	result, err := c.Commit(t.Context(), client.AppendOp("orders", event.ExpectAny, placed))
	succeed(t, err)
	return fmt.Sprint("position ", result.Position)
}

func eventReads(ctx context.Context, c *client.Client, k client.Consistency) map[string]func() error {
	return map[string]func() error{
		"Read":         func() error { return firstError(c.Read(ctx, client.Query{Consistency: k})) },
		"Fingerprints": func() error { return firstError(c.Fingerprints(ctx, client.Query{Consistency: k})) },
		"Get":          func() error { return errorOf(c.Get(ctx, 1, client.ReadOptions{Consistency: k})) },
		"Stream":       func() error { return errorOf(c.Stream(ctx, "orders", client.ReadOptions{Consistency: k})) },
	}
}

func stateReads(ctx context.Context, c *client.Client, k client.Consistency) map[string]func() error {
	return map[string]func() error{
		"Story":               func() error { return errorOf(c.Story(ctx, 1, k)) },
		"Run":                 func() error { return errorOf(c.Run(ctx, client.RunID{ID: "r"}, k)) },
		"ListRuns":            func() error { return firstError(c.ListRuns(ctx, "", client.ListOptions{Consistency: k})) },
		"Schedule":            func() error { return errorOf(c.Schedule(ctx, "s", k)) },
		"Schedules":           func() error { return firstError(c.Schedules(ctx, "", k)) },
		"Subscription":        func() error { return errorOf(c.Subscription(ctx, "s", k)) },
		"Subscriptions":       func() error { return firstError(c.Subscriptions(ctx, "", k)) },
		"SubscriptionBacklog": func() error { return errorOf(c.SubscriptionBacklog(ctx, "s", 0, k)) },
		"DeadLetters":         func() error { return firstError(c.DeadLetters(ctx, "s", k)) },
		"DelayedEvents":       func() error { return firstError(c.DelayedEvents(ctx, client.DelayedQuery{Consistency: k})) },
		"Producers":           func() error { return firstError(c.Producers(ctx, "", k)) },
		"Retention":           func() error { return errorOf(c.Retention(ctx, k)) },
		"RetentionRules":      func() error { return errorOf(c.RetentionRules(ctx, k)) },
		"RetentionHolders":    func() error { return errorOf(c.RetentionHolders(ctx, k)) },
	}
}

func TestEveryStaleReadWaitsForAnOwnCommit(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx := t.Context()
	c, f := viaFollower(t, node(t))
	bucket, stale := c.Bucket("default"), client.KeyReadOptions{Stale: true}
	reads := eventReads(ctx, c, client.AllowStale)
	reads["a key"] = func() error { return errorOf(bucket.Get(ctx, "k", stale)) }
	reads["keys"] = func() error { return firstError(bucket.List(ctx, "", stale)) }
	reads["BucketInfo"] = func() error { return errorOf(c.BucketInfo(ctx, "default", stale)) }
	reads["Buckets"] = func() error { return firstError(c.Buckets(ctx, "", stale)) }
	reads["History"] = func() error {
		_, _, err := bucket.History(ctx, "k", stale)
		return err
	}
	reads["Watch"] = func() error {
		w := bucket.Watch(ctx, client.WatchOptions{From: 1})
		defer w.Close()
		w.Next()
		return w.Err()
	}
	for name, read := range reads {
		f.expect(t, name, read, appendOne(t, c))
	}
	f.expect(t, "a chosen position", func() error {
		return errorOf(c.Get(ctx, 1, client.ReadOptions{Consistency: client.AllowStale, MinPosition: 1}))
	}, "position 1")
	for name, read := range stateReads(ctx, c, client.AllowStale) {
		appendOne(t, c)
		f.expect(t, name, read, "linearizable")
		f.expect(t, name+" again", read, "stale")
	}
}

func TestAReadWaitsForEveryKindOfWrite(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, url := t.Context(), node(t)
	c, f := viaFollower(t, url)
	read := eventReads(ctx, c, client.AllowStale)["Read"]
	f.expect(t, "before any write", read, "stale")
	after := func(what string, err error) {
		t.Helper()
		succeed(t, err)
		f.expect(t, "after "+what, read, "linearizable")
		f.expect(t, "again after "+what, read, "stale")
	}
	after("a new subscription", c.Subscribe(ctx, event.Subscription{Name: "s"}, managers.Start{}))
	after("a seek", errorOf(c.SeekSubscription(ctx, "s", managers.Start{})))
	after("a request", errorOf(c.Send(ctx, "", placed, client.CallOptions{})))
	consuming, stop := context.WithCancel(ctx)
	defer stop()
	after("a settlement", c.Consume(consuming, "s", managers.Consumer{Handle: func(context.Context, managers.Delivery) managers.Settlement {
		after("a delivery", nil)
		stop()
		return managers.Settlement{}
	}}))
	if _, err := c.Append(ctx, "orders", 99, placed); err == nil {
		t.Fatal("got no conflict")
	}
	after("a conflict", nil)
	p, err := c.Producer(ctx, "p")
	after("a new producer", err)
	pending, err := p.Commit(ctx, 1, 1, false, []client.Op{client.AppendOp("orders", event.ExpectAny, placed)})
	succeed(t, err)
	result, err := pending.Wait(ctx)
	succeed(t, err)
	f.expect(t, "after a producer's commit", read, fmt.Sprint("position ", result.Position))

	atLeader := newClient(t, client.Config{Servers: []string{url}, HTTPClient: &http.Client{Transport: f}})
	appendOne(t, atLeader)
	f.expect(t, "at the leader", eventReads(ctx, atLeader, client.AllowStale)["Read"], "stale")
}

func TestAReadReturnsWhatALaggingNodeHas(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c, f := viaFollower(t, node(t))
	f.cutOff.Store(true)
	for _, name := range []string{"Read", "Get"} {
		read := eventReads(t.Context(), c, client.AllowStale)[name]
		f.expect(t, name, read, appendOne(t, c)+", stale")
		f.expect(t, name+" again", read, "stale")
	}
	position := appendOne(t, c)
	brief, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	f.expect(t, "with a short deadline", eventReads(brief, c, client.AllowStale)["Get"], position+", stale")
}

func TestANewEpochForgetsThePositionOfOwnWrites(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c, f := viaFollower(t, node(t))
	appendOne(t, c)
	f.moveTo(node(t))
	succeed(t, errorOf(c.Status(t.Context())))
	f.expect(t, "Read", eventReads(t.Context(), c, client.AllowStale)["Read"], "stale")
}

func TestACommandWaitsOnceForTheWritesOfEarlierCommands(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c, f := viaFollower(t, node(t))
	ctx := priorwrites.Assume(t.Context())
	f.expect(t, "a stale read", eventReads(ctx, c, client.AllowStale)["Read"], "stale")
	f.expect(t, "the first read", eventReads(ctx, c, client.Stale)["Read"], "linearizable")
	f.expect(t, "the second read", eventReads(ctx, c, client.Stale)["Read"], "stale")
}
