package links

import (
	"sync"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/ops"
)

const machineName = "links"

// Machine is the replicated state machine of links.
type Machine struct {
	mu      sync.Mutex
	changed chan struct{}
}

// New returns the state machine of a node.
func New() *Machine { return &Machine{changed: make(chan struct{})} }

// StateMachine returns the machine with its table of operations.
func (m *Machine) StateMachine() core.StateMachine {
	return core.StateMachine{
		Name: machineName, Holds: holds, Needs: needs, Owner: owner, Losses: losses, Lose: lose, RecordsLosses: core.Links, Unreached: unreached,
		Observe:  func(uint64, []any) { m.signal() },
		Replaced: func(*core.View) error { m.signal(); return nil },
		Ops: []core.Row{
			core.Op(ops.Receive, "receive", decodeAs[Receive], checkReceive, receive).Leads().
				Needs(func(o *Receive) []core.Right { return []core.Right{Right(core.Connect, o.Link)} }),
			core.DismissLossesOp(ops.DismissLinkLosses, "link", core.Links),
			core.Op(ops.SetLink, "set_link", decodeAs[Set], nil, set),
			core.Op(ops.ControlLink, "control_link", decodeAs[Control], nil, control).Spares().Audits((*Control).act),
			core.Op(ops.JoinLink, "join_link", decodeAs[Join], nil, join),
			core.Op(ops.HoldForLink, "hold_for_link", decodeAs[Hold], nil, hold).Spares(),
		},
	}
}

// Right returns the permission for an action, such as reading, on the named link.
func Right(verb core.Verb, name string) core.Right {
	return core.Right{Verb: verb, Object: core.Links, Name: name}
}

// Changed returns a channel that is closed when a link is made or deleted or gets a new Link.Revision, and when the
// node replaces its state with a snapshot. Call it before you read the links, so that you miss no change.
func (m *Machine) Changed() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.changed
}

func (m *Machine) signal() {
	m.mu.Lock()
	defer m.mu.Unlock()
	close(m.changed)
	m.changed = make(chan struct{})
}

// Op is an operation that changes the stored links.
type Op interface {
	number() uint32
	fields() []any
}

// Encode returns an operation's number and its encoded protobuf message.
func Encode(o Op) (number uint32, body []byte) { return o.number(), encode(nil, o.fields()...) }

func decodeAs[T any, P interface {
	*T
	Op
}](body []byte) (P, error) {
	o := P(new(T))
	return o, decode(body, o.fields()...)
}
