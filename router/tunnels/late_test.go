package tunnels

import (
	"errors"
	"testing"
	"time"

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
