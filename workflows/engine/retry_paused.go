package engine

import (
	"cmp"

	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows"
)

// retryPausedOp is an edri.v1.RetryRun.
type retryPausedOp struct {
	noteOp
	accept []string
}

func decodeRetryPaused(b []byte) (retryPausedOp, error) {
	var o retryPausedOp
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case o.field(&f):
		case f.Number == 3:
			f.SetBytes(&o.note)
		case f.Number == 7:
			f.WantBytes()
			o.accept = append(o.accept, string(f.Bytes))
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func checkRetryPaused(o retryPausedOp) error {
	_, err := workflows.ParseRisks(o.accept...)
	return cmp.Or(checkReason(o.noteOp), err)
}

func levelOfRetryPaused(o retryPausedOp) uint32 {
	if len(o.accept) > 0 {
		return feature.ProtectedCalls
	}
	return feature.First
}

// details returns those of the event that ends the pause. A replay reads the accepted risks there.
func (o retryPausedOp) details() []byte {
	risks, _ := workflows.ParseRisks(o.accept...) // they were checked
	if risks == 0 {
		return nil
	}
	var details jsonwrite.Object
	return details.String("accept", risks.String()).Done()
}
