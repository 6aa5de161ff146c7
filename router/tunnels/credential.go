package tunnels

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// The caller of a tunnel with stored messages may stay disconnected for days. If its token or key is revoked meanwhile,
// checking its principal is not enough, because the principal may have other credentials. So the node to which the
// caller connects stores the caller's credential with the tunnel. The leader then checks whether that credential is
// revoked.

// callerJoin identifies one connection of a caller to its tunnel.
type callerJoin struct {
	id                 event.Position
	attachment, serial uint64
}

// recordOp is the operation record_tunnel_callers, which stores the credential with which callers have connected. The
// protobuf layout is: field 1 has the credential, and field 2 has three uvarints for each callerJoin.
type recordOp struct {
	credential string
	joins      []callerJoin
}

func (o recordOp) encode() []byte {
	var joins []byte
	for _, j := range o.joins {
		joins = binary.AppendUvarint(joins, uint64(j.id))
		joins = binary.AppendUvarint(joins, j.attachment)
		joins = binary.AppendUvarint(joins, j.serial)
	}
	return wire.AppendBytes(wire.AppendBytes(nil, 1, o.credential), 2, joins)
}

func decodeRecord(b []byte) (recordOp, error) {
	var o recordOp
	var joins []byte
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetString(&o.credential)
		case 2:
			f.SetBytes(&joins)
		default:
			f.Unknown()
		}
	}
	if err := f.Err(); err != nil {
		return o, err
	}
	r := wire.ReadRow(joins)
	for r.More() {
		o.joins = append(o.joins, callerJoin{id: event.Position(r.Uvarint()), attachment: r.Uvarint(), serial: r.Uvarint()})
	}
	return o, r.Done(wire.ErrMalformed, "joins")
}

// recordCallers stores the credential with which callers have connected to their tunnels. A delayed operation does not
// overwrite the credential of a newer connection.
func recordCallers(tx *core.Tx, o recordOp) ([]byte, error) {
	for _, j := range o.joins {
		t, err := rows(tx.Get).tunnel(j.id)
		if event.CodeOf(err) == event.CodeNotFound {
			continue
		}
		if err != nil {
			return nil, err
		}
		s := &t.sides[caller]
		if t.State != stateEnded && s.attachment == j.attachment && s.serial <= j.serial {
			s.credential, s.serial = o.credential, j.serial
			save(tx, t)
		}
	}
	return nil, nil
}
