package tunnels

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router"
)

// Node is the part of a consensus.Node that this package needs to pass messages between callers and handlers.
type Node interface {
	View() *core.View
	Await(ctx context.Context, linearizable bool, min event.Position) error
}

// Tunnels stores the state of all tunnels, and passes messages between their callers and handlers on this node.
type Tunnels struct {
	// IsKept looks up an event type. It reports whether tunnels of that type store their messages (kept), and whether
	// the type is registered. If IsKept is nil, no type counts as registered. Set it before the first commit.
	IsKept func(typ string) (kept, registered bool)

	machine *machine
	relay   *relay
}

// relay holds a node's in-memory state of tunnels, and passes packets between their callers and handlers.
type relay struct {
	logger *slog.Logger
	wake   chan struct{} // wakes the leader's loop when a caller or handler may have disconnected
	lost   atomic.Uint64

	// mu guards the fields below, and all values of the types Session, PeerStream, tunnel and end. Applying a commit
	// may have to wait for this lock.
	mu sync.Mutex
	// This map has each tunnel whose caller or handler is connected to any node. On the leader, it also has all other
	// open tunnels.
	tunnels map[event.Position]*tunnel
	// These tunnels wait for a caller or handler to reconnect before a timeout. The set is nil on a follower.
	watched map[*tunnel]struct{}
	// This map counts the tunnels that have ended since the leader's last check, by subscription. Each has made room at
	// a worker.
	freed map[string]int
	// These callers and handlers are connected to this node. The key is the number by which the other nodes know them.
	local   map[uint64]*end
	numbers uint64
	// These callers and handlers have connected to other nodes. They wait here until this node has applied the commit
	// that attached them to their tunnel.
	early       map[event.Position][]*end
	peerStreams map[*PeerStream]struct{}
	queued      int // the total bytes in the queues of all sessions

	relayed, dropped uint64
}

// New returns the Tunnels of a node. The table stores their timers, and the router delivers each tunnel's opening event
// to a handler.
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

// admit runs the router's checks before an operation is proposed. An opening event is checked like a request, and a
// handler's attach operation like an acknowledgement. If the event type is registered, the tunnel and the registration
// must agree on whether messages are stored (kept).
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

// replaced reloads the tunnels in memory after the node has installed a Raft snapshot. The changes in a snapshot are
// not reported to relay.observe.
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

// Stats holds the metrics of a node's tunnels.
type Stats struct {
	// Live counts the open tunnels that pass messages in memory, and Kept the open tunnels that store them. Both are 0
	// on a follower. QueuedBytes is the data that waits to be sent to clients and other nodes.
	Live, Kept, QueuedBytes int
	// These counters start at 0 when the node starts. RelayedBytes counts the message data passed on in memory.
	// DroppedPackets counts the packets that found a queue full. LostEnds counts the callers and handlers that stayed
	// disconnected too long.
	RelayedBytes, DroppedPackets, LostEnds uint64
}

// Stats returns the current metrics of this node's tunnels.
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
