package links_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/line"
	"github.com/edri-io/edri/internal/base/slow"
)

// Users of NATS have reported the faults of this file with leaf nodes, mirrors and sources.

const bothWays = "--send order.* --receive order.*"

// A leaf never catches up after it was offline: nats-server#6468, #7530, #4148.
func TestAnEdgeNodeCatchesUpAfterEachKindOfOutage(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	hq := newLinked(t, "hq", 1)
	wire, to := hq.line()
	file := filepath.Join(t.TempDir(), "edge.yaml")
	configure := func(patterns string) {
		harness.Must(t, os.WriteFile(file, fmt.Appendf(nil, "links:\n- {name: hq, to: %s, as: edge, send: %s, receive: order.*}\n", to, patterns), 0o600))
	}

	wire.Set(line.Fault{Cut: true}) // the edge has never seen the other side
	configure("order.*")
	edge := newLinked(t, "edge", 1, "--config", file)
	edge.order(100)
	wire.Set(line.Fault{})
	hq.hasOrders(edge)

	for _, restarted := range [][]*linked{nil, {edge}, {hq}, {edge, hq}} {
		wire.Set(line.Fault{Cut: true})
		edge.order(100)
		hq.order(100)
		edge.awaitLink("hq", client.LinkDown, "")
		for _, s := range restarted {
			harness.Must(t, s.KillAll())
			s.restart()
		}
		wire.Set(line.Fault{})
		edge.hasOrders(edge, hq)
		hq.hasOrders(edge, hq)
	}

	// A changed file replaces the settings, and keeps the pause and the positions.
	edge.do("links pause hq")
	edge.order(1)
	configure("[order.*, more.*]")
	harness.Must(t, edge.KillAll())
	edge.restart()
	edge.await(func() error {
		if l := edge.awaitLink("hq", client.LinkPaused, ""); len(l.Config.Send) != 2 {
			return fmt.Errorf("the link sends %q", l.Config.Send)
		}
		return nil
	})
	edge.do("links resume hq")
	hq.hasOrders(edge)
}

// A leaf keeps a dead connection while its own clients are busy, or the hub refuses the next
// connection while it still has the dead one: nats-server#3682, #1606.
func TestALinkLeavesASilentConnection(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	hq, edge := newLinked(t, "hq", 1), newLinked(t, "edge", 1)
	wire, to := hq.line()
	edge.link("hq", to, bothWays)
	wire.Set(line.Fault{DropRequests: true, DropAnswers: true})
	hq.order(1)
	edge.await(func() error {
		edge.order(1)
		if l, err := edge.client.Link(edge.ctx, "hq"); err != nil || l.State != client.LinkDown {
			return fmt.Errorf("the link is %s: %v", l.State, err)
		}
		return nil
	})
	wire.Set(line.Fault{}) // the old connections stay silent
	hq.hasOrders(edge)
	edge.hasOrders(hq)
}

// A leaf on a slow line takes its busy connection for a dead one, again and again: nats-server#7615.
func TestALinkGetsABacklogThroughASlowLine(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	hq, edge := newLinked(t, "hq", 1), newLinked(t, "edge", 1)
	wire, to := hq.line()
	edge.link("hq", to, bothWays)
	edge.do("links pause hq")
	random := rand.NewChaCha8([32]byte{})
	for _, s := range []*linked{hq, edge} {
		for range 20 {
			data := make([]byte, 16<<10)
			_, _ = random.Read(data) // never fails
			harness.Must(t, s.tryOrder(1, data))
		}
	}
	wire.Set(line.Fault{Delay: 200 * time.Millisecond, BytesPerSecond: 16 << 10})
	edge.do("links resume hq")
	hq.hasOrders(edge)
	edge.hasOrders(hq)
}

// The source deletes events during an outage, because its own consumers are done with them:
// nats-server#3207, #4109. Here retention wants to keep ten events.
func TestRetentionKeepsTheEventsThatTheOtherSideLacks(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for name, flags := range map[string]string{"the source dials": "--send order.*", "the destination dials": "--receive order.*"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			source, target := newLinked(t, "source", 1), newLinked(t, "target", 1)
			dialler, dialled := source, target
			if strings.HasPrefix(flags, "--receive") {
				dialler, dialled = target, source
			}
			wire, to := dialled.line()
			source.do("events append --type old --stream old")
			dialler.link("link", to, flags)

			wire.Set(line.Fault{Cut: true})
			source.order(1000)
			source.do("retention set --events 10")
			source.awaitFirst(2) // retention has run, and has taken the event before the link
			if holders := source.do("retention show"); !strings.Contains(holders, "link") {
				t.Errorf("retention does not name the link:\n%s", holders)
			}
			wire.Set(line.Fault{})
			target.hasOrders(source)
			source.awaitFirst(990)

			// Beyond the hold, the loss is told.
			dialler.do("links update link --max-hold-age 1s")
			dialled.await(func() error {
				if l, err := dialled.client.Link(dialled.ctx, dialler.name); err != nil || l.Config.MaxHoldAge != time.Second {
					return fmt.Errorf("the hold is %v: %v", l.Config.MaxHoldAge, err)
				}
				return nil
			})
			wire.Set(line.Fault{Cut: true})
			source.order(1000)
			source.awaitFirst(1900)
			wire.Set(line.Fault{})
			checkGap(t, source, target)
		})
	}
}

// awaitFirst waits until retention has deleted the events before a position.
func (s *linked) awaitFirst(position event.Position) {
	s.t.Helper()
	s.await(func() error {
		r, err := s.client.Retention(s.ctx, client.Linearizable)
		if err == nil && r.First < position {
			err = fmt.Errorf("the first position is %d, want %d", r.First, position)
		}
		return err
	})
}

// checkGap checks that one event names the positions of all orders that the target lacks.
func checkGap(t *testing.T, source, target *linked) {
	t.Helper()
	target.awaitOrder(source)
	var gaps, positions []event.Position
	for e, err := range target.client.Read(target.ctx, client.Query{Consistency: client.Linearizable}) {
		harness.Must(t, err)
		switch e.Type {
		case "edri.link.gap":
			var gap struct {
				From event.Position `json:"from,string"`
				To   event.Position `json:"to,string"`
			}
			harness.Must(t, json.Unmarshal(e.Data, &gap))
			gaps = append(gaps, gap.From, gap.To)
		case orderPlaced:
			var p event.Position
			_, err := fmt.Sscan(e.Origin[strings.IndexByte(e.Origin, ':')+1:], &p)
			harness.Must(t, err)
			positions = append(positions, p)
		}
	}
	if len(gaps) != 2 || len(positions) <= 1000 || gaps[0] <= positions[999] || gaps[1]+1 != positions[1000] {
		t.Fatalf("got the gaps %v, and orders from the positions %v", gaps, positions[min(999, len(positions)):])
	}
	kept := len(positions) - 1000
	target.hasExactly(source, append(numbersFrom(1, 1000), numbersFrom(source.orders-kept+1, source.orders)...))
	if lost := 1000 - kept; int(gaps[1]-gaps[0])+1 < lost {
		t.Errorf("the gap %v is too small for %d lost orders", gaps, lost)
	}
}

// Clusters that are leaves of each other get events twice: nats-server#3191, #1585, #2694.
func TestClustersThatLinkToEachOtherGetNoEventTwice(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	// In a ring the window must take the second copy.
	a, b, c := linkedOf(t, "a", harness.Start(t, 1)), newLinked(t, "b", 1), linkedOf(t, "c", harness.Start(t, 1))
	a.link("b", b.address(), bothWays)
	_, otherAddress := b.line()
	for _, second := range []struct {
		at *linked
		to string
	}{{a, otherAddress}, {b, a.address()}} {
		out := second.at.try("links create second --to " + second.to + " " + bothWays)
		if out.Code == 0 { // its first contact took too long
			second.at.awaitLink("second", client.LinkStopped, "link")
			second.at.do("links rm second")
		} else if !strings.Contains(out.Stderr, "exists") {
			t.Errorf("a second link at %s: got %+v, want exists", second.at.name, out)
		}
	}
	for range 2 { // the second round shows whatever came back after the first
		a.order(50)
		b.order(50)
		a.hasOrders(a, b)
		b.hasOrders(a, b)
	}

	d := linkedOf(t, "d", harness.Start(t, 1))
	ring := []*linked{a, c, d}
	for i, s := range ring {
		s.link("next", ring[(i+1)%len(ring)].address(), bothWays+" --from first")
	}
	for range 2 {
		for _, s := range ring {
			s.order(50)
		}
		for _, s := range append(ring, b) {
			s.hasOrders(a, b, c, d)
		}
	}
}

// A source stalls in silence after its stream was made again: nats-server#6206.
func TestAnotherClusterAtTheAddressIsRefused(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	hq, edge := newLinked(t, "hq", 1), newLinked(t, "edge", 1)
	edge.link("hq", hq.address(), bothWays)
	edge.order(10)
	hq.hasOrders(edge)
	harness.Must(t, hq.KillAll())
	harness.Must(t, os.RemoveAll(hq.Nodes()[0].DataDir))
	hq.restart()
	hq = linkedOf(t, "hq", hq.Cluster)
	edge.order(10)
	edge.awaitAlarm("another cluster")
	edge.try("links resume hq")
	edge.awaitLink("hq", client.LinkStopped, "another cluster")
	hq.hasExactly(edge, nil)

	edge.do("links rm hq")
	edge.link("hq", hq.address(), bothWays+" --from first")
	hq.hasOrders(edge)
}
