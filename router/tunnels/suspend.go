package tunnels

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router"
)

const reasonSuspended = "suspended: its caller was away, and another tunnel needed its slot"

// suspendOp detaches the handler from a tunnel with stored messages, to make room at the worker. It has no effect if
// the tunnel has changed since the leader saw it. With suspendOp.resume set, the operation asks for a new handler
// instead.
type suspendOp struct {
	id      event.Position
	changes uint64
	resume  bool
}

func (o suspendOp) encode() []byte {
	return wire.AppendBool(wire.AppendUint(wire.AppendUint(nil, 1, uint64(o.id)), 2, o.changes), 3, o.resume)
}

func decodeSuspend(b []byte) (suspendOp, error) {
	var o suspendOp
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetUint64((*uint64)(&o.id))
		case 2:
			f.SetUint64(&o.changes)
		case 3:
			f.SetBool(&o.resume)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// suspend executes the operation suspend_tunnel (see suspendOp). The router does not offer a suspended tunnel to any
// member.
func (m *machine) suspend(tx *core.Tx, o suspendOp) ([]byte, error) {
	t, err := rows(tx.Get).tunnel(o.id)
	switch {
	case err != nil:
		return nil, err
	case o.resume && t.suspended:
		return nil, m.resume(tx, t)
	case !o.resume && t.changes == o.changes && t.Kept && t.State == stateAttached:
		t.Lost++
		t.State, t.suspended, t.Reason = stateWaiting, true, reasonSuspended
		t.sides[handler].replace("")
		save(tx, t)
	}
	return nil, nil
}

// resume lets the router offer a suspended tunnel to a handler again, and resets the count of attempts. The reset is
// needed because each resume may waste an attempt on a worker that has no room.
func (m *machine) resume(tx *core.Tx, t *Tunnel) error {
	taken, err := rows(tx.Get).delivery(t.ID)
	if err != nil {
		return err
	}
	again, err := m.router.HandBack(tx, taken, router.Afresh, "", 0)
	if err != nil {
		return err
	}
	if !again {
		t.Problem = givenUp
		return m.end(tx, t)
	}
	t.suspended = false
	save(tx, t)
	return nil
}
