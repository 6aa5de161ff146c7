package tunnels

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/router"
)

// near is the side of a connection that has opened it.
type near struct {
	take   func([]byte) []byte
	wake   <-chan struct{}
	accept func([]byte) error
}

// connection is a stream that is opened again after each cut. A cut loses the messages on their way.
type connection struct {
	cuts chan struct{}
	// down keeps it from being opened, and deaf keeps the near side from reading.
	down, deaf atomic.Bool
}

func (k *connection) cut() { wakeup.Send(k.cuts) }

func (c *cluster) connect(open func() (n near, far *Session, closeNear func())) *connection {
	k := &connection{cuts: make(chan struct{}, 1)}
	c.running.Go(func() {
		for sleep(c.ctx, 5*latency) {
			if k.down.Load() {
				sleep(c.ctx, 100*time.Millisecond)
				continue
			}
			n, far, closeNear := open()
			k.run(c, n, far)
			closeNear()
			// The node notices the cut only after the next stream has begun.
			c.running.Go(func() { sleep(c.ctx, 12*latency); far.Close() })
		}
	})
	return k
}

func (k *connection) run(c *cluster, n near, far *Session) {
	ctx, cancel := context.WithCancel(c.ctx)
	var both sync.WaitGroup
	pump := func(wake <-chan struct{}, step func() (bool, error)) {
		for ctx.Err() == nil {
			if moved, err := step(); err != nil && ctx.Err() == nil {
				c.Errorf("a stream failed: %v", err)
				cancel()
			} else if !moved {
				select {
				case <-wake:
				case <-ctx.Done():
				}
			}
		}
	}
	both.Go(func() {
		pump(n.wake, func() (bool, error) {
			if message := n.take(nil); len(message) > 0 && sleep(ctx, latency) {
				return true, far.Handle(ctx, message)
			}
			return false, nil
		})
	})
	both.Go(func() {
		pump(far.Ready(), func() (moved bool, _ error) {
			err := far.Flush(func(message []byte) error {
				for moved = true; k.deaf.Load() && sleep(ctx, 100*time.Millisecond); {
				}
				if !sleep(ctx, latency) {
					return ctx.Err()
				}
				return n.accept(message)
			})
			return moved, err
		})
	})
	select {
	case <-k.cuts:
	case <-ctx.Done():
	}
	cancel()
	both.Wait()
}

func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

// client is a process with a line to one of the nodes.
type client struct {
	credential atomic.Value // a string, for its next stream

	*connection
	c       *cluster
	line    *frames.Line
	at      atomic.Int64
	revoked atomic.Bool
}

func (c *cluster) newClient(at int) *client {
	p := &client{c: c, line: frames.NewLine()}
	p.at.Store(int64(at))
	p.connection = c.connect(func() (near, *Session, func()) {
		n := c.nodes[p.at.Load()]
		p.line.Reset()
		s := n.tunnels.Connect(n, func(core.Right) error { return nil }, p.revoked.Load)
		credential, _ := p.credential.Load().(string)
		s.RecordCallers(c.ctx, credential, c)
		return near{p.line.Take, p.line.Wake(), p.line.Accept}, s, func() {}
	})
	c.clients = append(c.clients, p)
	return p
}

// moveTo cuts the client's stream. The next one goes to a node.
func (p *client) moveTo(at int) { p.at.Store(int64(at)); p.cut() }

// vanish cuts the client's stream until down is reset.
func (p *client) vanish() { p.down.Store(true); p.cut() }

func hashOf(key string) []byte {
	hash := sha256.Sum256([]byte(key))
	return hash[:]
}

func opening(key string, ticket []byte) *edriv1.OpenTunnel {
	e := &edriv1.CloudEvent{Id: key, Source: "/s", SpecVersion: "1.0", Type: "t", Attributes: map[string]*edriv1.CloudEvent_CloudEventAttributeValue{
		event.AttrKind: {Attr: &edriv1.CloudEvent_CloudEventAttributeValue_CeString{CeString: event.KindTunnel}},
	}}
	return &edriv1.OpenTunnel{KeyHash: hashOf(key), Ticket: ticket, Event: e, Timeout: int64(time.Hour)}
}

// open opens the tunnel with a key, or attaches to it.
func (p *client) open(key string, cfg frames.Config) (*frames.End, event.Position) {
	p.c.Helper()
	cfg.Ticket = p.c.ticket()
	op := opening(key, cfg.Ticket)
	op.Kept, op.Repeatable = cfg.Kept, cfg.Input != nil
	p.c.ok(p.c.do(ops.OpenTunnel, op))
	v := p.c.leading().View()
	defer v.Close()
	t := must(WithKey(v, hashOf(key)))
	cfg.Tunnel, cfg.Again, cfg.Lost, cfg.Written, cfg.Commit = t.ID, t.Callers() > 1, t.Lost, t.sides[caller].written, p.c.write
	cfg.Problem = func(problem string) error { return fmt.Errorf("problem %s", problem) }
	return p.line.Attach(p.c.ctx, cfg), t.ID
}

// accept waits for the next delivery, and attaches to its tunnel. It returns nil if none comes in time.
func (p *client) accept(within time.Duration) *frames.End {
	ctx, cancel := context.WithTimeout(p.c.ctx, within)
	defer cancel()
	for sleep(ctx, latency) {
		op := &edriv1.AttachTunnel{Subscription: "s", Ticket: p.c.ticket()}
		m, err := p.c.leading().router.Join(router.Join{Subscription: "s", Encode: func(dst []byte, d *router.Delivery) []byte {
			op.Position, op.Token = uint64(d.Record.Position), bytes.Clone(d.Token)
			return append(dst, 1)
		}})
		if err != nil {
			continue
		}
		_ = m.AddCredits(1)
		select {
		case <-m.Ready():
		case <-ctx.Done():
		}
		got, _, _ := m.Take(nil)
		attached := len(got) > 0 && p.c.do(ops.AttachTunnel, op) == nil
		if m.Leave(true); attached {
			t := p.c.row(event.Position(op.Position))
			e := p.line.Attach(p.c.ctx, frames.Config{
				Tunnel: t.ID, Handler: true, Ticket: op.Ticket, Kept: t.Kept, Written: t.sides[handler].written, Mark: t.Mark, Lost: t.Lost, Commit: p.c.write,
				ReadOutput: func(_ context.Context, after uint64) ([]frames.Frame, error) {
					v := p.c.leading().View()
					defer v.Close()
					return Output(v, t.ID, op.Ticket, after, func(core.Right) error { return nil })
				},
			})
			if err := e.Compare(); err != nil {
				e.Stop(err)
			}
			return e
		}
	}
	return nil
}
