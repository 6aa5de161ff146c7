package tunnels

import (
	"encoding/binary"
	"fmt"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/internal/frames"
	"github.com/edri-io/edri/router"
)

// All nodes must use the same values when they execute a commit. Change these limits only with a new feature level.
const (
	maxAge         = 7 * 24 * time.Hour
	keptAfterEnd   = time.Hour
	maxOpen        = 100_000
	maxReasonBytes = 1 << 10
)

// machine is the replicated state machine of tunnels, which every node executes.
type machine struct {
	timers  *timers.Table
	router  *router.Router
	routing core.StateMachine // the router's state machine
	maxOpen int
}

var _ timers.Owner = (*machine)(nil)

func (m *machine) stateMachine() core.StateMachine {
	return core.StateMachine{Name: machineName, Needs: needs, Owner: owner, Losses: losses, Lose: m.purgeAll, Dependents: dependents, Ops: []core.Row{
		core.Op(ops.OpenTunnel, "open_tunnel", decodeOpen, m.checkOpen, m.open).NeedsIn(rightsToOpen),
		core.Op(ops.AttachTunnel, "attach_tunnel", decodeAttach, m.checkAttach, m.attach).Needs(rightsToAttach),
		core.Op(ops.WriteTunnel, "write_tunnel", frames.DecodeWrite, checkWrite, m.write).NeedsIn(rightsToWrite),
		core.Op(ops.CloseTunnel, "close_tunnel", decodeClose, func(closeOp) error { return nil }, m.close).
			Spares().NeedsIn(rightsToClose).
			Audits(func(o closeOp) core.Act { return core.Act{Done: "closed", Kind: "tunnel", Name: o.id.String()} }),
		core.Op(ops.LoseTunnelEnd, "lose_tunnel_end", decodeLose, nil, m.lose).Spares(),
		core.Op(ops.SuspendTunnel, "suspend_tunnel", decodeSuspend, nil, m.suspend).Spares(),
		core.Op(ops.RecordTunnelCallers, "record_tunnel_callers", decodeRecord, nil, recordCallers).Spares(),
	}}
}

// Name implements timers.Owner.
func (m *machine) Name() string { return machineName }

// Fire implements timers.Owner. It ends a tunnel whose time is up, or deletes a tunnel that ended an hour ago. The
// payload is the key under which the tunnel is stored, or that of a named commit.
func (m *machine) Fire(tx *core.Tx, _ timers.Timer, payload []byte) error {
	if payload[0] == kindCommit {
		tx.Delete(payload)
		return nil
	}
	row, err := tx.Get(payload)
	if err != nil {
		return err
	}
	t, err := parseTunnel(row)
	switch {
	case err != nil:
		return err
	case t.State == stateEnded:
		return forget(tx, t)
	case t.sides[handler].attachment == 0:
		t.fail(event.CodeDeadlineExceeded, "no handler attached to the tunnel in time")
	default:
		t.fail(event.CodeDeadlineExceeded, "the tunnel has been open for 7 days, which is the limit")
	}
	return m.end(tx, t)
}

// save stores a tunnel, and passes it to the node's in-memory state (see relay.observe). The caller must not modify t
// afterwards.
func save(tx *core.Tx, t *Tunnel) {
	t.changes++
	tx.Put(idKey(kindTunnel, t.ID), t.encode())
	tx.Note(t)
}

// wakeAt sets a tunnel's only timer to the given time, at which Fire is called.
func (m *machine) wakeAt(tx *core.Tx, t *Tunnel, due uint64) {
	if t.timer != 0 {
		m.timers.Cancel(tx, timers.Timer{Due: int64(t.due), Number: t.timer})
	}
	t.setTimer(m.timers.Set(tx, m, int64(due), idKey(kindTunnel, t.ID)))
}

func now(tx *core.Tx) uint64 { return uint64(max(tx.Now(), 1)) }

// fail sets the error with which the tunnel ends.
func (t *Tunnel) fail(code event.Code, message string) { t.code, t.message = string(code), message }

// end ends a tunnel and saves it.
func (m *machine) end(tx *core.Tx, t *Tunnel) error {
	t.State, t.Ended, t.suspended = stateEnded, now(tx), false
	m.wakeAt(tx, t, t.Ended+uint64(keptAfterEnd))
	tx.Delete(idKey(kindDelivery, t.ID))
	if !t.Kept {
		tx.Unpin(t.ID, pinName)
	}
	save(tx, t)
	_, err := countOpen(tx, -1)
	return err
}

// forget deletes a tunnel, and purges its stored messages.
func forget(tx *core.Tx, t *Tunnel) error {
	tx.Delete(idKey(kindTunnel, t.ID))
	tx.Delete(keyKey(t.keyHash))
	tx.Note(forgotten(t.ID))
	if !t.Kept {
		return nil
	}
	tx.Unpin(t.ID, pinName)
	unneeded := tx.Position()
	it := tx.Scan([]byte{kindTunnel}, []byte{kindTunnel + 1}, false)
	if it.Next() {
		// Find where the oldest remaining tunnel was opened. No tunnel needs messages from before that position.
		unneeded = event.Position(binary.BigEndian.Uint64(it.Key()[1:]))
	}
	err := it.Err()
	it.Close()
	if err != nil {
		return err
	}
	if tx.Feature() >= feature.SpareOldStreams {
		return tx.EndStreams(event.TunnelStreamPrefix, unneeded, t.writtenStreams()...)
	}
	return tx.EndStreams(event.TunnelStreamPrefix, unneeded, t.stream(caller), t.stream(handler))
}

// The type forgotten notifies the node's in-memory state (relay.observe) that the tunnel with this id was deleted. For
// any other change, the notification is the *Tunnel itself.
type forgotten event.Position

// countOpen adds to the stored number of open tunnels, and returns the new number.
func countOpen(tx *core.Tx, change int) (int, error) {
	key := []byte{kindCount}
	row, err := tx.Get(key)
	if err != nil {
		return 0, err
	}
	n := change
	if row != nil {
		r := wire.ReadRow(row)
		n += int(r.Uvarint())
		if err := r.Done(errRow, "number of tunnels"); err != nil {
			return 0, err
		}
	}
	if n < 0 {
		return 0, fmt.Errorf("%w: more tunnels have ended than were opened", errRow)
	}
	tx.Put(key, binary.AppendUvarint(nil, uint64(n)))
	return n, nil
}

// cut truncates text to a maximum number of bytes, and removes invalid UTF-8.
func cut(text string, most int) string {
	return strings.ToValidUTF8(text[:min(len(text), most)], "")
}
