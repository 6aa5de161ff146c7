package tunnels

import (
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/frames"
)

// A node looks at its callers' credentials twice a second, so this must take less than the other half.
func TestRevokedEnd(t *testing.T) {
	bothKinds(t, func(p *pair) {
		began := time.Now()
		p.from.revoked.Store(true)
		p.from.vanish()
		if p.ends(p.handler, revokedTime, event.CodeBroken, "caller has lost its rights"); time.Since(began) > 450*time.Millisecond {
			p.Errorf("it took %v", time.Since(began))
		}
	})
}

func TestARevocationOutlastsAnElection(t *testing.T) {
	bothKinds(t, func(p *pair) {
		p.depose()
		p.from.revoked.Store(true)
		p.from.vanish()
		time.Sleep(2 * time.Second)
		p.elect(1)
		p.ends(p.handler, revokedTime-latency, event.CodeBroken, "caller has lost its rights")
	})
}

func TestARevokedEndMayReturnWithAnotherToken(t *testing.T) {
	bothKinds(t, func(p *pair) {
		p.from.revoked.Store(true)
		p.from.moveTo(2)
		time.Sleep(time.Second)
		p.from.revoked.Store(false)
		p.elect(1)
		time.Sleep(time.Second)
		p.passes(p.caller, p.handler, "a")
	})
}

// No node sees the revocation at the end's session: the end is away, or its node tells nothing.
func TestTheLeaderFindsARevokedPrincipal(t *testing.T) {
	t.Parallel()
	for name, away := range map[string]bool{"away": true, "at a silent node": false} {
		for _, kept := range []bool{false, true} {
			for _, verb := range []core.Verb{core.Append, core.Consume} {
				withPair(t, frames.Config{Kept: kept}, func(p *pair) {
					if away {
						map[core.Verb]*client{core.Append: p.from, core.Consume: p.to}[verb].vanish()
						time.Sleep(time.Second)
					}
					p.barred.Store(&verb)
					time.Sleep(time.Second)
					other, row := p.handler, p.row(p.id)
					if verb == core.Consume {
						other = p.caller
					}
					waits := kept && verb == core.Consume // for the next attempt
					if !strings.Contains(row.message+row.Reason, "lost its rights") || (other.Context().Err() == nil) != waits {
						p.Errorf("%s, without %s: the tunnel is %+v, and the other end has %v", name, verb, row, other.Context().Err())
					}
				})
			}
		}
	}
}
