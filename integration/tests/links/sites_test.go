package links_test

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/line"
)

const (
	orderPlaced = "order.placed"
	// linkPatience bounds each test of links.
	linkPatience = 5 * time.Minute
)

// linked is a cluster in a test of links. It numbers its orders from 1, and its source is its name.
type linked struct {
	*cluster.Cluster
	t      *testing.T
	ctx    context.Context
	name   string
	client *client.Client
	orders int
}

// newLinked starts a cluster whose deduplication window is so small that it hides no second copy.
func newLinked(t *testing.T, name string, nodes int, args ...string) *linked {
	t.Helper()
	return linkedOf(t, name, harness.Start(t, nodes, append([]string{"--dedup-window", "1"}, args...)...))
}

func linkedOf(t *testing.T, name string, c *cluster.Cluster) *linked {
	t.Helper()
	k, err := client.New(client.Config{Servers: c.URLs()})
	harness.Must(t, err)
	s := &linked{Cluster: c, t: t, ctx: harness.Within(t, linkPatience), name: name, client: k}
	t.Cleanup(func() {
		if t.Failed() {
			ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
			defer cancel()
			links, _, err := k.Links(ctx)
			t.Logf("the links of %s: %+v, %v", name, links, err)
		}
		k.Close()
	})
	return s
}

// line opens a line to the nodes, and returns it with the value for --to.
func (s *linked) line() (*line.Line, string) {
	s.t.Helper()
	var nodes []string
	for _, n := range s.Nodes() {
		nodes = append(nodes, n.API)
	}
	l, err := line.Open(nodes...)
	harness.Must(s.t, err)
	s.t.Cleanup(l.Close)
	return l, strings.Join(l.Addresses(), ",")
}

func (s *linked) address() string { return strings.Join(s.URLs(), ",") }

// try runs the command line; the arguments are the words of a text.
func (s *linked) try(words string) harness.Output {
	s.t.Helper()
	return harness.Edri(s.t, s.address(), nil, append(strings.Fields(words), "--timeout", "50s")...)
}

// do is try for a command that must succeed.
func (s *linked) do(words string) string {
	s.t.Helper()
	out := s.try(words)
	if out.Code != 0 {
		s.t.Fatalf("%s: edri %s: exit code %d: %s", s.name, words, out.Code, out.Stderr)
	}
	return out.Stdout
}

// link creates a link, and waits until it is connected. With --ensure the command outlasts an election.
func (s *linked) link(name, to, flags string) {
	s.t.Helper()
	s.do(fmt.Sprintf("links create %s --ensure --to %s --as %s %s", name, to, s.name, flags))
	s.awaitLink(name, client.LinkConnected, "")
}

// awaitLink waits until a link is in a state, for a reason that contains a text.
func (s *linked) awaitLink(name string, state client.LinkState, reason string) client.Link {
	s.t.Helper()
	var l client.Link
	s.await(func() (err error) {
		if l, err = s.client.Link(s.ctx, name); err == nil && (l.State != state || !strings.Contains(l.Reason, reason)) {
			err = fmt.Errorf("link %s is %s: %q; want %s: %q", name, l.State, l.Reason, state, reason)
		}
		return err
	})
	return l
}

// awaitAlarm waits until the leader has an alarm that contains a text.
func (s *linked) awaitAlarm(text string) {
	s.t.Helper()
	s.await(func() error {
		status, err := harness.Leader(s.t, s.Cluster).Status(s.ctx)
		if err == nil && !slices.ContainsFunc(status.Alarms, func(alarm string) bool { return strings.Contains(alarm, text) }) {
			err = fmt.Errorf("the alarms are %q, want %q", status.Alarms, text)
		}
		return err
	})
}

// await asks until there is no error.
func (s *linked) await(ask func() error) {
	s.t.Helper()
	var earlier error
	for err := ask(); err != nil; earlier, err = err, ask() {
		select {
		case <-s.ctx.Done():
			s.t.Fatalf("%s: %v: %v; before that: %v", s.name, context.Cause(s.ctx), err, earlier)
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func (s *linked) stream() string { return "orders/" + s.name }

// order appends the next orders.
func (s *linked) order(n int) {
	s.t.Helper()
	harness.Must(s.t, s.tryOrder(n, nil))
}

func (s *linked) tryOrder(n int, data []byte) error {
	for n > 0 {
		ops := make([]client.Op, min(n, 500))
		for i := range ops {
			s.orders++
			e := event.Event{ID: strconv.Itoa(s.orders), Source: "/" + s.name, Type: orderPlaced, Data: data}
			ops[i] = client.AppendOp(s.stream(), event.ExpectAny, e)
		}
		if _, err := s.client.Commit(s.ctx, ops...); err != nil {
			return err
		}
		n -= len(ops)
	}
	return nil
}

// awaitOrder waits until the last order of a site is here.
func (s *linked) awaitOrder(of *linked) {
	s.t.Helper()
	s.await(func() error {
		for e, err := range s.client.Read(s.ctx, client.Query{Stream: of.stream(), Reverse: true, Limit: 1}) {
			if err != nil || e.ID == strconv.Itoa(of.orders) {
				return err
			}
			return fmt.Errorf("the last order of %s is %s, want %d", of.name, e.ID, of.orders)
		}
		return fmt.Errorf("no order of %s is here", of.name)
	})
}

// orderIDs returns the numbers of a site's orders that are here, in the order of the journal.
func (s *linked) orderIDs(of *linked) (ids []int) {
	s.t.Helper()
	for e, err := range s.client.Read(s.ctx, client.Query{Stream: of.stream(), Consistency: client.Linearizable}) {
		harness.Must(s.t, err)
		id, err := strconv.Atoi(e.ID)
		harness.Must(s.t, err)
		ids = append(ids, id)
	}
	return ids
}

// hasOrders waits for the last order of each site, and checks that all are here once and in order.
func (s *linked) hasOrders(sites ...*linked) {
	s.t.Helper()
	for _, of := range sites {
		s.awaitOrder(of)
		s.hasExactly(of, numbersFrom(1, of.orders))
	}
}

func (s *linked) hasExactly(of *linked, want []int) {
	s.t.Helper()
	got := s.orderIDs(of)
	if slices.Equal(got, want) {
		return
	}
	i := 0
	for i < min(len(got), len(want)) && got[i] == want[i] {
		i++
	}
	s.t.Fatalf("%s has %d orders of %s, want %d; after %d equal ones come %v, want %v",
		s.name, len(got), of.name, len(want), i, got[i:min(i+5, len(got))], want[i:min(i+5, len(want))])
}

// numbersFrom returns [first, last].
func numbersFrom(first, last int) (numbers []int) {
	for n := first; n <= last; n++ {
		numbers = append(numbers, n)
	}
	return numbers
}

// restart starts the nodes that do not run, and waits for all.
func (s *linked) restart() {
	s.t.Helper()
	harness.Must(s.t, s.StartAll(s.ctx))
	harness.Must(s.t, s.WaitReady(s.ctx))
}
