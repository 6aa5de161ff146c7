package tunnels

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/timers"
)

// Node is the part of a consensus.Node that the relay uses.
type Node interface {
	View() *core.View
	Await(ctx context.Context, linearizable bool, min event.Position) error
}

// Tunnels is the state machine of tunnels, and the node's relay between their ends.
type Tunnels struct {
	// IsKept says whether a type is registered as a kept tunnel; nil: no type is registered. Set it before
	// the first commit.
	IsKept func(typ string) (kept, registered bool)

	machine *machine
	relay   *relay
}

// relay holds a node's in-memory state of tunnels, and passes packets between their ends.
type relay struct {
	logger *slog.Logger
	wake   chan struct{} // wakes the leader's loop when an end may be absent
	lost   atomic.Uint64

	// mu guards the fields below, and all sessions, peer streams, tunnels and ends. Apply waits for it.
	mu sync.Mutex
	// tunnels has the tunnels that an end has joined, on any node. The leader also has all open tunnels.
	tunnels map[event.Position]*tunnel
	// watched has the tunnels that wait for an end. It is nil unless this node leads.
	watched map[*tunnel]struct{}
	// freed counts, per subscription, the attached tunnels that have ended since the leader last checked the slots.
	freed map[string]int
	// local has the ends of this node's own clients, by the numbers under which peer streams announce them.
	local   map[uint64]*end
	numbers uint64
	// early holds the ends that other nodes have announced before this node has applied their attach operation.
	early       map[event.Position][]*end
	peerStreams map[*PeerStream]struct{}
	queued      int // the total bytes in the queues of all sessions

	relayed, dropped uint64
}

// New returns the machine, whose timers are in t and whose opening events r delivers.
func New(t *timers.Table, r *router.Router, logger *slog.Logger) *Tunnels {
	m := &machine{timers: t, router: r, routing: r.StateMachine(), maxOpen: maxOpen}
	t.Register(m)
	return &Tunnels{machine: m, relay: &relay{
		logger: logger, wake: make(chan struct{}, 1), tunnels: map[event.Position]*tunnel{},
		local: map[uint64]*end{}, early: map[event.Position][]*end{}, peerStreams: map[*PeerStream]struct{}{},
		freed: map[string]int{},
	}}
}

// StateMachine implements core.Machine.
func (ts *Tunnels) StateMachine() core.StateMachine {
	s := ts.machine.stateMachine()
	s.Observe, s.Replaced = ts.relay.observe, ts.relay.replaced
	s.Admits = func(op uint32) bool { return op == ops.OpenTunnel || op == ops.AttachTunnel }
	s.Admit = ts.admit
	return s
}

// admit runs the router's admission checks. An opening event is checked like a request, and an attach like a
// settlement. If the event type is registered, the tunnel's kept flag must match the registration.
func (ts *Tunnels) admit(op uint32, body []byte) *event.Error {
	if op == ops.AttachTunnel {
		o, _ := decodeAttach(body) // The body has already been validated.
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
	if refusal != nil || ts.IsKept == nil {
		return refusal
	}
	if kept, registered := ts.IsKept(string(h.Type)); registered && kept != o.kept {
		return event.Errorf(event.CodeInvalid, "event type %q is registered with kept: %t; open its tunnels likewise, or change its types file", h.Type, kept)
	}
	return nil
}

func (r *relay) observe(_ uint64, notes []any) {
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

// replaced reads the rows again, because a snapshot brings no notes.
func (r *relay) replaced(v *core.View) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, id := range slices.AppendSeq(slices.Collect(maps.Keys(r.tunnels)), maps.Keys(r.early)) {
		switch row, err := Get(v, id); {
		case err == nil:
			r.updateLocked(row)
		case event.CodeOf(err) == event.CodeNotFound:
			r.forgetLocked(id)
		default:
			return err
		}
	}
	return nil
}

// Stats are the figures of a node's relay.
type Stats struct {
	// Live and Kept count the open tunnels; they are 0 on a follower. QueuedBytes is the data that waits to be sent
	// to clients and other nodes.
	Live, Kept, QueuedBytes int
	// These count from the node's start: the data of live frames, packets that found a queue full, and
	// ends that stayed away too long.
	RelayedBytes, DroppedPackets, LostEnds uint64
}

// Stats returns the present figures.
func (ts *Tunnels) Stats() Stats {
	r := ts.relay
	r.mu.Lock()
	defer r.mu.Unlock()
	s := Stats{QueuedBytes: r.queued, RelayedBytes: r.relayed, DroppedPackets: r.dropped, LostEnds: r.lost.Load()}
	for _, t := range r.tunnels {
		switch {
		case t.State == stateEnded || r.watched == nil:
		case t.Kept:
			s.Kept++
		default:
			s.Live++
		}
	}
	return s
}
