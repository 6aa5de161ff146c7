package tunnels

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/ops"
	"github.com/edri-io/edri/internal/wire"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/timers"
)

// Node is the part of a consensus.Node that the relay uses.
type Node interface {
	View() *core.View
	Await(ctx context.Context, linearizable bool, min event.Position) error
	Enqueue(op uint32, body []byte, done func(*event.Error))
}

// Tunnels is the state machine of tunnels. On the leader it is also their relay.
type Tunnels struct {
	machine *machine
	logger  *slog.Logger
	leading atomic.Pointer[relay] // nil while this node does not lead

	relayed, dropped, lost atomic.Uint64
}

// New returns the machine, whose timers are in t and whose opening events r delivers.
func New(t *timers.Table, r *router.Router, logger *slog.Logger) *Tunnels {
	m := &machine{timers: t, router: r, routing: r.StateMachine()}
	t.Register(m)
	return &Tunnels{machine: m, logger: logger}
}

// StateMachine implements core.Machine.
func (ts *Tunnels) StateMachine() core.StateMachine {
	s := ts.machine.stateMachine()
	s.Observe = ts.observe
	s.Admits = func(op uint32) bool { return op == ops.OpenTunnel || op == ops.AttachTunnel }
	s.Admit = ts.admit
	return s
}

// admit has the router check an opening event like a call, and an attach like its settlement.
func (ts *Tunnels) admit(op uint32, body []byte) *event.Error {
	if op == ops.AttachTunnel {
		o, _ := decodeAttach(body) // it was checked
		return ts.machine.routing.Admit(ops.Settle, o.settle())
	}
	o, _ := decodeOpen(body)
	h, err := event.ScanHeader(o.event)
	if o.event == nil || err != nil {
		return nil
	}
	call := wire.AppendBool(wire.AppendBytes(wire.AppendBytes(nil, 1, o.stream), 2, o.event), 4, true) // an edri.v1.SendRequest
	refusal := ts.machine.routing.Admit(ops.SendRequest, call)
	if refusal != nil && refusal.Code == event.CodeNoResponder {
		return event.Errorf(event.CodeNoResponder, "no subscription receives a tunnel of type %s; start its handler first", h.Type)
	}
	return refusal
}

// Leads reports whether this node leads and relays.
func (ts *Tunnels) Leads() bool { return ts.leading.Load() != nil }

// Lead relays until ctx ends. The leader runs it.
func (ts *Tunnels) Lead(ctx context.Context, node Node) error {
	r := &relay{
		Tunnels: ts, node: node, wake: make(chan struct{}, 1),
		tunnels: map[event.Position]*tunnel{}, watched: map[*tunnel]struct{}{},
		sessions: map[*Session]struct{}{},
	}
	defer r.close()
	if err := r.load(); err != nil {
		return err
	}
	for {
		var next <-chan time.Time
		if r.tick(time.Now()) {
			next = time.After(tickTime)
		}
		wake := r.wake
		if next != nil {
			wake = nil
		}
		select {
		case <-ctx.Done():
			return nil
		case <-next:
		case <-wake:
		}
	}
}

// relay is the leader's memory of tunnels.
type relay struct {
	*Tunnels
	node Node
	wake chan struct{} // has a token when tick may have work

	// mu guards the fields below, and all sessions, tunnels and ends. Apply waits for it.
	mu     sync.Mutex
	closed bool
	// tunnels has the open tunnels, and the ended tunnels that an end has joined.
	tunnels map[event.Position]*tunnel
	// watched has the tunnels that wait for an end.
	watched  map[*tunnel]struct{}
	sessions map[*Session]struct{}
	queued   int // bytes of all sessions
}

// load reads the open tunnels. Notes wait for it, and update ignores the notes that the view has.
func (r *relay) load() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.leading.Store(r)
	v := r.node.View()
	defer v.Close()
	for t, err := range List(v, 0) {
		if err != nil {
			return err
		}
		r.updateLocked(t)
	}
	return nil
}

func (ts *Tunnels) observe(_ uint64, notes []any) {
	r := ts.leading.Load()
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, note := range notes {
		switch note := note.(type) {
		case *Tunnel:
			r.updateLocked(note)
		case forgotten:
			r.forgetLocked(event.Position(note))
		}
	}
}

func errDeposed() *event.Error { return event.Errorf(event.CodeNotLeader, "this node does not lead") }

// lock returns the relay, whose mu the caller unlocks, or *event.Error not_leader.
func (ts *Tunnels) lock() (*relay, error) {
	r := ts.leading.Load()
	if r == nil {
		return nil, errDeposed()
	}
	if r.mu.Lock(); r.closed {
		r.mu.Unlock()
		return nil, errDeposed()
	}
	return r, nil
}

func (r *relay) close() {
	r.leading.Store(nil)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
	for s := range r.sessions {
		s.failLocked(errDeposed())
	}
}

// Stats are the figures of a node's relay.
type Stats struct {
	// Live and Kept count the open tunnels, and QueuedBytes what waits for clients. They are 0 on a follower.
	Live, Kept, QueuedBytes int
	// These count from the node's start: the data of live frames, packets that found a queue full, and
	// ends that stayed away too long.
	RelayedBytes, DroppedPackets, LostEnds uint64
}

// Stats returns the present figures.
func (ts *Tunnels) Stats() Stats {
	s := Stats{RelayedBytes: ts.relayed.Load(), DroppedPackets: ts.dropped.Load(), LostEnds: ts.lost.Load()}
	r, err := ts.lock()
	if err != nil {
		return s
	}
	defer r.mu.Unlock()
	s.QueuedBytes = r.queued
	for _, t := range r.tunnels {
		switch {
		case t.State == stateEnded:
		case t.Kept:
			s.Kept++
		default:
			s.Live++
		}
	}
	return s
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
