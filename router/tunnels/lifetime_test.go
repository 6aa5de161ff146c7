package tunnels

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/log"
)

func TestATunnelIsGivenUpWithItsSubscription(t *testing.T) {
	t.Parallel()
	withPair(t, frames.Config{Kept: true}, func(p *pair) {
		p.ok(p.handler.Finish(frames.Ending{Verb: frames.Fail}, nil))
		time.Sleep(time.Minute)
		p.ok(p.do(ops.DeleteSubscription, &edriv1.DeleteSubscription{Name: "s"}))
		if err := p.caller.Wait(); err == nil || !strings.Contains(err.Error(), event.ProblemGivenUp) {
			p.Errorf("the outcome is %v", err)
		}
	})
}

func TestKeptFramesArePurgedAnHourAfterTheEnd(t *testing.T) {
	t.Parallel()
	withPair(t, frames.Config{Kept: true}, func(p *pair) {
		jump := func(d time.Duration, want string) {
			p.Helper()
			p.ahead.Add(int64(d))
			if time.Sleep(2 * time.Second); fmt.Sprint(p.frames(event.TunnelStreamPrefix)) != want {
				p.Errorf("the frames are %q, want %s", p.frames(event.TunnelStreamPrefix), want)
			}
		}
		p.passes(p.caller, p.handler, "old")
		young, id := p.from.open("young", frames.Config{Kept: true})
		p.passes(young, p.to.accept(time.Minute), "young")
		p.ok(young.Abort())
		jump(keptAfterEnd-time.Minute, "[old young]")
		jump(time.Minute, "[old]")
		if _, err := p.leading().row(id); event.CodeOf(err) != event.CodeNotFound {
			p.Errorf("the young tunnel is not forgotten: %v", err)
		}
		jump(maxAge, "[old]")
		p.ends(p.caller, 0, event.CodeDeadlineExceeded, "7 days")
		jump(keptAfterEnd, "[]")

		v := p.leading().View()
		defer v.Close()
		rows := v.Scan(machineName, []byte{kindDelivery}, nil, false)
		defer rows.Close()
		for rows.Next() {
			if rows.Key()[0] != kindCount {
				p.Errorf("row %q is left", rows.Key())
			}
		}
		for pin := range v.Pins(machineName, core.Pin{}, v.Mark.Last+1) {
			p.Errorf("the pin at %d is left", pin.Position)
		}
		if streams, _, _ := v.Streams(event.TunnelStreamPrefix, "", 10); len(streams) > 0 {
			p.Errorf("the streams %v are left", streams)
		}
	})
}

func TestAKeptTunnelHoldsRetentionOnlyAtItsEvents(t *testing.T) {
	t.Parallel()
	withPair(t, frames.Config{Kept: true}, func(p *pair) {
		p.passes(p.handler, p.caller, "a")
		v := p.leading().View()
		defer v.Close()
		for prefix, want := range map[string]event.Position{"": p.id, "edri/": v.Mark.Last, "orders/": 0} {
			if got := must(needs(v, core.Pin{Position: p.id}, log.Query{StreamPrefix: prefix, From: 1, To: v.Mark.Last})); got != want {
				p.Errorf("a rule for %q stops at %d, want %d", prefix, got, want)
			}
		}
	})
}

func TestTheLimitOfOpenTunnels(t *testing.T) {
	t.Parallel()
	withPair(t, frames.Config{}, func(p *pair) {
		for _, n := range p.nodes {
			n.tunnels.machine.maxOpen = 2
		}
		second, _ := p.from.open("second", frames.Config{})
		if err := p.do(ops.OpenTunnel, opening("third", p.ticket())); event.CodeOf(err) != event.CodeQuotaExceeded {
			p.Errorf("the third tunnel: %v", err)
		}
		p.from.open("key", frames.Config{}) // a known key needs no room
		p.ok(second.Close())
		p.from.open("third", frames.Config{})
	})
}

// A snapshot brings rows without notes.
func TestEndsLearnWhatASnapshotBrings(t *testing.T) {
	bothKinds(t, func(p *pair) {
		p.nodes[1].lag(true)
		p.ok(p.do(ops.CloseTunnel, &edriv1.CloseTunnel{Tunnel: uint64(p.id)}))
		if time.Sleep(time.Second); p.caller.Context().Err() != nil {
			p.Fatalf("the node does not lag")
		}
		v := p.leading().View()
		defer v.Close()
		p.ok(p.nodes[1].tunnels.StateMachine().Replaced(v))
		p.ends(p.caller, 0, event.CodeBroken, "operator")
	})
}

func TestAPausedSubscriptionOnlyDelaysTheNextAttempt(t *testing.T) {
	t.Parallel()
	withPair(t, frames.Config{Kept: true}, func(p *pair) {
		p.ok(p.do(ops.PauseSubscription, &edriv1.PauseSubscription{Name: "s", Paused: true}))
		p.passes(p.caller, p.handler, "a")
		p.ok(p.handler.Finish(frames.Ending{Verb: frames.Fail}, nil))
		if p.to.accept(time.Minute) != nil {
			p.Fatalf("the paused subscription has delivered")
		}
		p.ok(p.do(ops.PauseSubscription, &edriv1.PauseSubscription{Name: "s"}))
		p.passes(p.to.accept(time.Minute), p.caller, "b")
	})
}

func TestASeekEndsNoTunnelButItsAttempts(t *testing.T) {
	t.Parallel()
	withPair(t, frames.Config{Kept: true}, func(p *pair) {
		p.ok(p.do(ops.SeekSubscription, &edriv1.SeekSubscription{Name: "s", Start: &edriv1.Start{Start: &edriv1.Start_Now{Now: true}}}))
		p.passes(p.handler, p.caller, "a")
		p.ok(p.handler.Finish(frames.Ending{Verb: frames.Fail}, nil))
		if err := p.caller.Wait(); err == nil || !strings.Contains(err.Error(), event.ProblemGivenUp) {
			p.Errorf("the outcome is %v", err)
		}
	})
}

func TestAPurgeLeavesNoTunnelWaiting(t *testing.T) {
	t.Parallel()
	t.Run("the opening event", func(t *testing.T) {
		withPair(t, frames.Config{Kept: true}, func(p *pair) {
			p.ok(p.commit(core.PurgeCommit("/s", 2, p.id, 0)))
			p.passes(p.handler, p.caller, "a")
			p.ok(p.handler.Finish(frames.Ending{Verb: frames.Fail}, nil))
			if p.to.accept(time.Minute) != nil || !strings.Contains(p.row(p.id).Problem, event.ProblemGivenUp) {
				p.Errorf("the tunnel is %+v", p.row(p.id))
			}
		})
	})
	t.Run("frames", func(t *testing.T) {
		withPair(t, frames.Config{Kept: true}, func(p *pair) {
			p.passes(p.handler, p.caller, "a")
			p.ok(p.commit(core.PurgeCommit(p.row(p.id).stream(handler), 2, p.id+1, 0)))
			p.passes(p.handler, p.caller, "b")
			again, _ := p.from.open("key", frames.Config{Kept: true})
			p.ends(again, 0, event.CodeCompacted, "frame 1")
		})
	})
}

// A stream below edri/tunnel/ without a number is a user's.
func TestForgettingSparesTheStreamsOfUsers(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"-mine", "0", "mine"} {
		withPair(t, frames.Config{Kept: true}, func(p *pair) {
			mine := opening("mine", p.ticket()) // any event will do
			mine.Stream, mine.Event.Data = event.TunnelStreamPrefix+name, &edriv1.CloudEvent_BinaryData{BinaryData: []byte("mine")}
			p.ok(p.do(ops.OpenTunnel, mine))
			if event.CheckUnreserved(p.row(p.id).stream(caller), "") == nil {
				p.Errorf("the stream of the frames is not reserved")
			}
			p.passes(p.caller, p.handler, "a")
			p.ok(p.caller.Abort())
			p.ahead.Add(int64(keptAfterEnd))
			if time.Sleep(2 * time.Second); fmt.Sprint(p.frames(event.TunnelStreamPrefix)) != "[mine]" {
				p.Errorf("%s: the events are %q", name, p.frames(event.TunnelStreamPrefix))
			}
		})
	}
}

func TestAbortingATunnelWithUnhandledMessagesIsWarnedOf(t *testing.T) {
	t.Parallel()
	for handled, want := range []string{"messages=2", "messages=1", ""} {
		var logged strings.Builder
		withPair(t, frames.Config{Kept: true}, func(p *pair) {
			r := p.leading().tunnels.relay
			r.mu.Lock()
			r.logger = slog.New(slog.NewTextHandler(&logged, nil))
			r.mu.Unlock()
			p.passes(p.caller, p.handler, "a")
			p.passes(p.caller, p.handler, "b")
			p.ok(p.handler.Commit(uint64(handled), nil, nil))
			p.ok(p.caller.CloseSend())
			p.ok(p.caller.Abort())
			time.Sleep(time.Second)
		})
		if got := logged.String(); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("after %d messages, the log has %q, want %q", handled, got, want)
		}
	}
}
