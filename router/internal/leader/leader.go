package leader

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/router/internal/leader/responses"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/routerop"
)

// Leader delivers events while its node leads. It exists on every node, because it also wakes the node's own callers
// and counts the attempts of all leaders.
type Leader struct {
	checkSend func(routerop.Send) error
	logger    *slog.Logger
	leading   atomic.Pointer[dispatcher] // nil while this node does not lead
	waiting   responses.Waiters
	change    atomic.Pointer[forward.Change] // signals the next change of a subscription; nil if nobody waits
	counts    counts
	targets   chan struct{} // signals changes to subscriptions with a target; see TargetsChanged
	// This flag covers the short time in which a change to a subscription is already visible in the stored state, but
	// the dispatcher has not been notified yet.
	changing atomic.Bool

	pushMemory int64 // the bytes that each node may use for pushes; see SetPushMemory
}

// New returns a Leader that does not lead yet. The callback validates requests that are not stored in the journal.
func New(checkSend func(routerop.Send) error, logger *slog.Logger) *Leader {
	return &Leader{checkSend: checkSend, logger: logger, targets: make(chan struct{}, 1)}
}

// Lead delivers events to the members of subscriptions until ctx ends. Call it while the node is the leader.
func (r *Leader) Lead(ctx context.Context, node Node) error {
	d := newDispatcher(node, r.logger, &r.counts, &r.changing)
	if r.pushMemory > 0 {
		d.pushMemory.budget = r.pushMemory
	}
	r.leading.Store(d)
	defer func() {
		r.leading.Store(nil)
		d.close()
	}()
	return d.run(ctx)
}

// Leads reports whether this node is ready to deliver events: Leader.Lead is running, and has loaded the subscriptions.
func (r *Leader) Leads() bool {
	d := r.leading.Load()
	return d != nil && d.loaded.Load()
}

// WithHooks returns the router's state machine with the hooks that r needs.
func (r *Leader) WithHooks(s core.StateMachine) core.StateMachine {
	s.Foresee, s.Observe, s.Admits, s.Admit = r.foresee, r.observe, r.admits, r.admit
	s.Opened = func(*core.View) error {
		r.tellTargets() // A node starts its pushes and other targets only after the first notification.
		return nil
	}
	s.Replaced = func(*core.View) error {
		r.tellTargets()
		r.endChange(0)
		r.waiting.WakeAll()
		return nil
	}
	return s
}

func (r *Leader) foresee(n any) {
	if _, ok := n.(note.Subscription); ok {
		r.changing.Store(true)
	}
}

func (r *Leader) observe(index uint64, notes []any) {
	r.waiting.Wake(notes)
	r.tellChange(notes)
	r.counts.observe(notes)
	if slices.ContainsFunc(notes, func(n any) bool { _, ok := n.(note.Target); return ok }) {
		r.tellTargets()
	}
	if d := r.leading.Load(); d != nil {
		d.inbox.Put(index, notes)
	} else {
		r.changing.Store(false)
	}
}
