package runop

import "github.com/edri-io/edri/internal/format/wire"

// Version is an edri.v1.SetWorkflowVersion, and the leader's operation with the newest
// version that workers serve. That has the highest version too which the leader knew: if another
// was defined since, its workers are about to come, and the leader looks again.
type Version struct {
	Type             []byte
	Version, Highest uint32
}

func (o Version) Encode() []byte {
	b := wire.AppendUint(wire.AppendBytes(nil, 1, o.Type), 2, uint64(o.Version))
	return wire.AppendUint(b, 3, uint64(o.Highest))
}

func DecodeVersion(b []byte) (Version, error) {
	var o Version
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.Type)
		case 2:
			f.SetUint32(&o.Version)
		case 3:
			f.SetUint32(&o.Highest)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// Move is the leader's operation that gives runs another version, which their code was not
// called in yet.
type Move struct {
	Runs []uint64
	// Version is set where a person moves them; 0: they go where new runs begin, unless
	// somebody asked for the version that they have.
	Version uint32
	// Keep: they stay, since their code was called.
	Keep bool
}

func (o *Move) Encode() []byte {
	var b []byte
	for _, number := range o.Runs {
		b = wire.AppendUint(b, 1, number)
	}
	return wire.AppendBool(wire.AppendUint(b, 2, uint64(o.Version)), 3, o.Keep)
}

func DecodeMove(b []byte) (Move, error) {
	var o Move
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number == 1 && f.WantVarint():
			o.Runs = append(o.Runs, f.Value)
		case f.Number == 2:
			f.SetUint32(&o.Version)
		case f.Number == 3:
			f.SetBool(&o.Keep)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}
