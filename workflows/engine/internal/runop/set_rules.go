package runop

import "github.com/edri-io/edri/internal/format/wire"

// SetRules is the leader's operation that sets the version of the replay algorithm for runs that have none yet.
type SetRules struct {
	Runs  []uint64
	Rules uint32
}

// Encode returns the body of the operation, in protobuf.
func (o *SetRules) Encode() []byte {
	var b []byte
	for _, number := range o.Runs {
		b = wire.AppendUint(b, 1, number)
	}
	return wire.AppendUint(b, 2, uint64(o.Rules))
}

// DecodeSetRules decodes the body of set_run_rules.
func DecodeSetRules(b []byte) (SetRules, error) {
	var o SetRules
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number == 1 && f.WantVarint():
			o.Runs = append(o.Runs, f.Value)
		case f.Number == 2:
			f.SetUint32(&o.Rules)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}
