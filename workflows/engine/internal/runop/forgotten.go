package runop

import (
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/check"
)

// DismissForgotten is the decoded protobuf message edri.v1.DismissForgottenFailures.
type DismissForgotten struct {
	Type []byte
	Runs uint64
}

// DecodeDismissForgotten decodes an edri.v1.DismissForgottenFailures.
func DecodeDismissForgotten(b []byte) (o DismissForgotten, _ error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.Type)
		case 2:
			f.SetUint64(&o.Runs)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// CheckDismissForgotten validates the fields of an edri.v1.DismissForgottenFailures.
func CheckDismissForgotten(o DismissForgotten) error {
	if o.Runs == 0 {
		return check.Invalid("runs: must be at least 1; give the count that 'edri workflow failures' prints")
	}
	return CheckType(o.Type)
}
