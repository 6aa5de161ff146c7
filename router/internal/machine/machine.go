package machine

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/deliveries"
	"github.com/edri-io/edri/router/internal/purge"
	"github.com/edri-io/edri/router/internal/requests"
	"github.com/edri-io/edri/router/internal/rows"
)

// Machine is the replicated state machine of subscriptions and requests.
type Machine struct {
	// Limits holds the size limits against which requests and responses are validated. The default is
	// event.DefaultLimits. Set it before the node is opened.
	Limits event.Limits

	deliveries deliveries.Machine
	requests   requests.Machine
	reports    purge.Reports
}

var _ timers.Owner = (*Machine)(nil)

// NewMachine returns a machine that keeps its retry delays and deadlines in t. It registers the machine with t.
func NewMachine(t *timers.Table) *Machine {
	m := &Machine{Limits: event.DefaultLimits()}
	m.requests = requests.New(t, m)
	m.deliveries = deliveries.New(t, m, &m.requests)
	t.Register(m)
	return m
}

// Name implements timers.Owner.
func (m *Machine) Name() string { return rows.Table }

// Fire implements timers.Owner.
func (m *Machine) Fire(tx *core.Tx, t timers.Timer, payload []byte) error {
	return m.deliveries.Fire(tx, t, payload)
}

// LimitIdempotencyKeys lowers the number of idempotency keys that m keeps, so that a test can reach the limit.
func LimitIdempotencyKeys(m *Machine, most int) { m.requests.MaxUsed = most }
