package tunnels

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/router"
)

var keptConfig = frames.Config{Kept: true}

// refuse fails the next delivery, with a backoff that no test waits for.
func (c *cluster) refuse(reason string) {
	c.Helper()
	delay := int64(24 * time.Hour)
	op := &edriv1.Settle{Subscription: "s", Verb: edriv1.Settle_NAK, Reason: reason, Delay: &delay}
	m := must(c.leading().router.Join(router.Join{Subscription: "s", Encode: func(dst []byte, d *router.Delivery) []byte {
		op.Position, op.Token = uint64(d.Record.Position), bytes.Clone(d.Token)
		return append(dst, 1)
	}}))
	defer m.Leave(true)
	c.ok(m.AddCredits(1))
	<-m.Ready()
	_, _, _ = m.Take(nil)
	c.ok(c.do(ops.Settle, op))
}

// displace lets the caller leave, and returns the caller of the tunnel that gets the slot.
func (p *pair) displace() *frames.End {
	p.Helper()
	p.caller.Detach()
	next, _ := p.from.open("next", keptConfig)
	p.refuse(frames.ErrWorkersFull.Error())
	p.ends(p.handler, idleTime-time.Second/2, event.CodeStaleToken, "suspended")
	p.passes(next, p.to.accept(time.Second), "hello")
	if p.to.accept(10*time.Second) != nil {
		p.Fatalf("the suspended tunnel was delivered")
	}
	return next
}

func TestASuspendedTunnelGoesOnWhenItsCallerReturns(t *testing.T) {
	t.Parallel()
	withPair(t, keptConfig, func(p *pair) {
		p.passes(p.handler, p.caller, "welcome")
		p.displace()
		p.elect(1)
		back, _ := p.from.open("key", keptConfig)
		if got, err := frames.Next[string](back); got != "welcome" {
			p.Errorf("the caller got %q, %v", got, err)
		}
		p.passes(back, p.to.accept(2*time.Second), "again")
	})
}

func TestASuspendedTunnelGetsASlotThatNobodyNeeds(t *testing.T) {
	t.Parallel()
	withPair(t, keptConfig, func(p *pair) {
		p.ok(p.displace().Abort())
		if p.to.accept(time.Second) == nil || p.row(p.id).State != stateAttached {
			p.Errorf("the tunnel is %+v", p.row(p.id))
		}
	})
}

func TestASuspendedTunnelEndsAfterAnHour(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	withPair(t, keptConfig, func(p *pair) {
		p.displace()
		time.Sleep(suspendedTime)
		if err := p.row(p.id).Err(); err == nil || err.Code != event.CodeBroken {
			p.Errorf("the outcome is %v", err)
		}
	})
}

func TestATunnelWithWorkKeepsItsSlot(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(*pair){
		"its caller is there":    func(*pair) {},
		"input is not committed": func(p *pair) { p.passes(p.caller, p.handler, "think"); p.caller.Detach() },
		"the input has ended":    func(p *pair) { p.ok(p.caller.CloseSend()); must(p.caller.Flush()); p.caller.Detach() },
	} {
		withPair(t, keptConfig, func(p *pair) {
			prepare(p)
			next, _ := p.from.open("next", keptConfig)
			p.refuse(frames.ManagerFull(1).Error())
			time.Sleep(fullTime + time.Second)
			if state, alarm := p.row(p.id).State, p.alarm(fullAlarm+"s"); state != stateAttached || !strings.Contains(alarm, "no free slot") {
				p.Errorf("%s: the tunnel is %s, and the alarm %q", name, state, alarm)
			}
			p.ok(next.Abort())
			time.Sleep(alarmTime + time.Second)
			if alarm := p.alarm(fullAlarm + "s"); alarm != "" {
				p.Errorf("%s: the alarm stays: %s", name, alarm)
			}
		})
	}
}

func TestOnlyALackOfSlotsSuspendsATunnel(t *testing.T) {
	t.Parallel()
	withPair(t, keptConfig, func(p *pair) {
		p.caller.Detach()
		p.from.open("next", keptConfig)
		p.refuse("the database is down")
		time.Sleep(2 * idleTime)
		p.ok(p.Propose(p.ctx, ops.SuspendTunnel, suspendOp{id: p.id, changes: p.row(p.id).changes - 1}.encode()))
		if state := p.row(p.id).State; state != stateAttached {
			p.Errorf("the tunnel is %s", state)
		}
	})
}

func TestARevocationEndsASuspendedTunnel(t *testing.T) {
	t.Parallel()
	for name, revoke := range map[string]func(*pair){
		"of the right": func(p *pair) { p.barred.Store(new(core.Append)) },
		"of the token": func(p *pair) { p.revokedCredential.Store("token") },
	} {
		withPair(t, keptConfig, func(p *pair) {
			p.from.credential.Store("token")
			p.from.moveTo(2)
			time.Sleep(time.Second)
			next := p.displace()
			revoke(p)
			time.Sleep(time.Second)
			if row := p.row(p.id); row.State != stateEnded || !strings.Contains(row.message, "lost its rights") {
				p.Errorf("after the revocation %s, the tunnel is %+v", name, row)
			}
			_ = next.Abort() // it may have lost its right too
			if p.to.accept(5*time.Second) != nil {
				p.Errorf("after the revocation %s, the tunnel got the free slot", name)
			}
		})
	}
}
