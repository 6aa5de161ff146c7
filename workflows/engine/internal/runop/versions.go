package runop

import "github.com/edri-io/edri/internal/format/wire"

// Version is the decoded protobuf message edri.v1.SetWorkflowVersion.
//
// The leader also uses it to report the newest version that workers serve (serve_version). Highest is then the highest
// version that the leader knew. If a higher version was defined since then, its workers are about to connect. The state
// machine then ignores the report, and the leader checks again.
type Version struct {
	Type             []byte
	Version, Highest uint32
}

// Encode returns the body of the operation, in protobuf.
func (o Version) Encode() []byte {
	b := wire.AppendUint(wire.AppendBytes(nil, 1, o.Type), 2, uint64(o.Version))
	return wire.AppendUint(b, 3, uint64(o.Highest))
}

// DecodeVersion decodes an edri.v1.SetWorkflowVersion.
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

// Move is the leader's operation that changes the workflow version of runs that have not begun.
type Move struct {
	Runs []uint64
	// Version is set if a person moves the runs. If it is 0, the runs get the version for new runs, unless their start
	// named a version.
	Version uint32
	// Keep pins the runs to their current version, because their code was already called.
	Keep bool
}

// Encode returns the body of the operation, in protobuf.
func (o *Move) Encode() []byte {
	var b []byte
	for _, number := range o.Runs {
		b = wire.AppendUint(b, 1, number)
	}
	return wire.AppendBool(wire.AppendUint(b, 2, uint64(o.Version)), 3, o.Keep)
}

// DecodeMove decodes the body of move_runs.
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
