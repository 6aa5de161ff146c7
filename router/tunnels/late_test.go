package tunnels

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/frames"
)

func TestALateStateFromTheCallersFormerNodeStopsNothing(t *testing.T) {
	t.Parallel()
	for name, at := range map[string]int{"to a third node": 0, "to the handler's node": 2} {
		t.Run(name, func(t *testing.T) {
			withPair(t, frames.Config{}, func(p *pair) {
				slow := p.peerStreams[5] // brings node 1's packets to node 2
				slow.deaf.Store(true)
				p.from.cut()
				time.Sleep(6*latency + latency/2) // the caller has joined again, and leaves before it answers the state
				p.from.moveTo(at)
				time.Sleep(time.Second)
				slow.deaf.Store(false)
				time.Sleep(time.Second)
				defer time.AfterFunc(time.Second, func() { p.caller.Stop(errors.New("the tunnel is stuck")) }).Stop()
				p.passes(p.handler, p.caller, "a")
			})
		})
	}
}

func TestAHandlerDoesNotReturnToAReplacedCaller(t *testing.T) {
	t.Parallel()
	for taken := range 2 {
		t.Run(fmt.Sprint("the successor has taken ", taken), func(t *testing.T) {
			withPair(t, frames.Config{}, func(p *pair) {
				p.nodes[1].lag(true) // it keeps the first caller
				// An older node does not catch up when a handler reconnects.
				p.nodes[1].staysBehind.Store(true)
				successor, _ := p.newClient(0).open("key", frames.Config{})
				for range taken {
					p.passes(p.handler, successor, "a")
				}
				time.Sleep(time.Second)
				p.to.moveTo(1)
				time.Sleep(time.Second)
				p.ok(frames.Send(p.handler, 0, "b"))
				defer time.AfterFunc(time.Second, func() { p.nodes[1].lag(false) }).Stop()
				if got, err := frames.Next[string](p.caller); event.CodeOf(err) != event.CodeStaleToken {
					p.Fatalf("the replaced caller received %q, %v, want stale_token", got, err)
				}
				if got, err := frames.Next[string](successor); got != "b" || err != nil {
					p.Errorf("the successor received %q, %v, want b", got, err)
				}
			})
		})
	}
}

func TestANodeDropsAReplacedCallerBeforeAHandlerReconnects(t *testing.T) {
	t.Parallel()
	withPair(t, frames.Config{}, func(p *pair) {
		p.nodes[1].lag(true) // it keeps the first caller
		successor, _ := p.newClient(0).open("key", frames.Config{})
		p.passes(p.handler, successor, "a")
		p.to.moveTo(1)
		time.Sleep(time.Second)
		if err := context.Cause(p.caller.Context()); event.CodeOf(err) != event.CodeStaleToken {
			p.Fatalf("the replaced caller ended with %v, want stale_token", err)
		}
		p.passes(p.handler, successor, "b")
	})
}
