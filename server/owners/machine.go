package owners

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/blobs"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/store"
)

const (
	machineName = "owners"

	kindOpen = 'o'
	kindDone = 'd'

	rowHeaderBytes = 16
	// blobsAtOnce limits the work of one operation. A blob has up to 4,096 chunks.
	blobsAtOnce = 16
)

// Machine is the replicated state machine of the erasures of owners.
type Machine struct{ blobs *blobs.Machine }

// New returns the state machine of a node.
func New(b *blobs.Machine) *Machine { return &Machine{blobs: b} }

// StateMachine returns the machine with its table of operations.
func (m *Machine) StateMachine() core.StateMachine {
	return core.StateMachine{
		Name: machineName,
		Ops: []core.Row{
			core.Op(ops.SaveOwnerErasure, "save_owner_erasure", decodeSave, nil, save).Since(feature.Owners).Spares(),
			core.Op(ops.PurgeOwnerEvents, "purge_owner_events", decodePurge, nil, m.purge).Since(feature.Owners).Spares(),
		},
	}
}

func rowKey(kind byte, owner string) []byte { return append([]byte{kind}, owner...) }

// saveOp replaces the row of an owner, if that row still has the given revision. So a leader that has lost its office
// cannot undo a later request.
type saveOp struct {
	owner     string
	revision  uint64 // 0 if the owner has no row
	erasure   []byte
	done      bool
	auditType string // empty if no audit event is appended
	auditData []byte
}

func (o saveOp) encode() []byte {
	b := wire.AppendBytes(nil, 1, o.owner)
	b = wire.AppendUint(b, 2, o.revision)
	b = wire.AppendBytes(b, 3, o.erasure)
	b = wire.AppendBool(b, 4, o.done)
	b = wire.AppendBytes(b, 5, o.auditType)
	return wire.AppendBytes(b, 6, o.auditData)
}

func decodeSave(body []byte) (o saveOp, _ error) {
	f := wire.Walk(body)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetString(&o.owner)
		case 2:
			f.SetUint64(&o.revision)
		case 3:
			f.SetBytes(&o.erasure)
		case 4:
			f.SetBool(&o.done)
		case 5:
			f.SetString(&o.auditType)
		case 6:
			f.SetBytes(&o.auditData)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func save(tx *core.Tx, o saveOp) ([]byte, error) {
	header := make([]byte, rowHeaderBytes)
	for _, kind := range []byte{kindOpen, kindDone} {
		row, err := tx.Get(rowKey(kind, o.owner))
		if err != nil {
			return nil, err
		}
		if row == nil {
			continue
		}
		if copy(header, row) < rowHeaderBytes {
			return nil, fmt.Errorf("%w: row of an owner's erasure", store.ErrCorrupt)
		}
		tx.Delete(rowKey(kind, o.owner))
	}
	if binary.BigEndian.Uint64(header) != o.revision {
		return nil, event.Errorf(event.CodeRevisionConflict, "the erasure of owner %s has changed meanwhile", o.owner)
	}
	binary.BigEndian.PutUint64(header, o.revision+1)
	if o.auditType != "" {
		if err := tx.Audit(o.auditType, o.auditData); err != nil {
			return nil, err
		}
		binary.BigEndian.PutUint64(header[8:], uint64(tx.Position()))
	}
	kind := byte(kindOpen)
	if o.done {
		kind = kindDone
	}
	tx.Put(rowKey(kind, o.owner), append(header, o.erasure...))
	return nil, nil
}

// purgeOp purges events. It is always alone in its commit, because a purge cannot be rolled back.
type purgeOp struct {
	list    []byte            // see core.View.PurgeList
	streams []core.StreamHead // these have no event left up to their Position
	blobs   string            // some of the blobs and uploads with this prefix are deleted; empty: none
}

func (o purgeOp) encode() []byte {
	var streams []byte
	for _, s := range o.streams {
		streams = binary.AppendUvarint(wire.AppendText(streams, s.Name), uint64(s.Position))
	}
	b := wire.AppendBytes(nil, 1, o.list)
	b = wire.AppendBytes(b, 2, streams)
	return wire.AppendBytes(b, 3, o.blobs)
}

func decodePurge(body []byte) (o purgeOp, _ error) {
	var streams []byte
	f := wire.Walk(body)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.list)
		case 2:
			f.SetBytes(&streams)
		case 3:
			f.SetString(&o.blobs)
		default:
			f.Unknown()
		}
	}
	if err := f.Err(); err != nil {
		return o, err
	}
	r := wire.ReadRow(streams)
	for r.More() {
		o.streams = append(o.streams, core.StreamHead{Name: string(r.Text()), Position: event.Position(r.Uvarint())})
	}
	return o, r.Done(core.ErrUndecodable, "purged streams")
}

func (m *Machine) purge(tx *core.Tx, o purgeOp) ([]byte, error) {
	if len(o.list) > 0 {
		if err := tx.PurgeListed(o.list); err != nil {
			return nil, err
		}
	}
	if o.blobs != "" {
		if err := m.blobs.DeleteUnder(tx, o.blobs, blobsAtOnce); err != nil {
			return nil, err
		}
	}
	for _, s := range o.streams {
		if err := tx.MarkPurged(s.Name, s.Position); err != nil {
			return nil, err
		}
	}
	return nil, nil
}
