package tunnels

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/frames"
)

// purgeFirst purges the first event of a stream, and returns the tunnels that lose something.
func (p *pair) purgeFirst(stream string) (names []string) {
	v := p.leading().View()
	plan := must(v.PlanPurge(stream, 2, must(v.PurgeOf(stream, 2)).To))
	v.Close()
	p.ok(p.commit(plan.Commit(0)))
	for _, l := range plan.Losses {
		if l.Kind == event.KindTunnel {
			names = append(names, l.Name)
		}
	}
	return names
}

func TestAKeptTunnelGoesWithItsOpeningEvent(t *testing.T) {
	t.Parallel()
	for _, ended := range []bool{false, true} {
		withPair(t, frames.Config{Kept: true}, func(p *pair) {
			p.passes(p.caller, p.handler, "question")
			p.passes(p.handler, p.caller, "answer")
			other, _ := p.from.open("other", frames.Config{Kept: true})
			p.passes(other, p.to.accept(time.Minute), "stays")
			if ended {
				p.ok(p.handler.Finish(frames.Ending{Verb: frames.Problem, Reason: `{"detail":"secret"}`}, nil))
			}
			if got := p.purgeFirst("/s"); len(got) != 1 || got[0] != p.id.String() {
				p.Errorf("the purge names the tunnels %v", got)
			}
			if !ended {
				p.ends(p.caller, 0, event.CodeCompacted, "purged")
			}
			if got := fmt.Sprint(p.frames(event.TunnelStreamPrefix)); got != "[stays]" || p.row(p.id).Problem != "" {
				p.Errorf("the frames are %s, and the tunnel is %+v", got, p.row(p.id))
			}
		})
	}
}

func TestALiveTunnelOutlastsItsOpeningEvent(t *testing.T) {
	t.Parallel()
	withPair(t, frames.Config{}, func(p *pair) {
		if got := p.purgeFirst("/s"); len(got) > 0 {
			p.Errorf("the purge names the tunnels %v", got)
		}
		p.passes(p.caller, p.handler, "a")
	})
}

// Users could append to these streams before tunnels reserved them.
func TestForgettingSparesOldStreamsWithReservedNames(t *testing.T) {
	t.Parallel()
	withPair(t, frames.Config{Kept: true}, func(p *pair) {
		numbered := event.TunnelStreamPrefix + p.id.String()
		for _, e := range [][2]string{{numbered, "purged"}, {numbered, "mine"}, {p.row(p.id).stream(handler), "too"}} {
			old := opening(e[1], p.ticket()) // any event will do, if no check sees it
			old.Stream, old.Event.Data = e[0], &edriv1.CloudEvent_BinaryData{BinaryData: []byte(e[1])}
			p.ok(p.commit(core.InternalCommit(ops.OpenTunnel, must(proto.Marshal(old)), 0)))
		}
		p.purgeFirst(numbered)
		p.passes(p.caller, p.handler, "a")
		for _, ahead := range []time.Duration{keptAfterEnd, keptAfterEnd, maxAge, keptAfterEnd} { // the kept tunnel goes last
			p.ahead.Add(int64(ahead))
			time.Sleep(2 * time.Second)
		}
		if got := fmt.Sprint(p.frames(event.TunnelStreamPrefix)); got != "[mine too]" {
			p.Errorf("the events are %s", got)
		}
	})
}
