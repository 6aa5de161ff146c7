package runop

import (
	"cmp"

	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/wire"
)

// RetryPaused is the decoded protobuf message edri.v1.RetryRun.
type RetryPaused struct {
	WithNote
	accept []string
}

// DecodeRetryPaused decodes an edri.v1.RetryRun.
func DecodeRetryPaused(b []byte) (RetryPaused, error) {
	var o RetryPaused
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case o.Field(&f):
		case f.Number == 3:
			f.SetBytes(&o.Note)
		case f.Number == 7:
			f.WantBytes()
			o.accept = append(o.accept, string(f.Bytes))
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

// CheckRetryPaused validates the fields of an edri.v1.RetryRun.
func CheckRetryPaused(o RetryPaused) error {
	_, err := run.ParseRisks(o.accept...)
	return cmp.Or(CheckReason(o.WithNote), err)
}

// Accepted returns the risks that the caller accepts.
func (o RetryPaused) Accepted() run.Risks {
	risks, _ := run.ParseRisks(o.accept...) // CheckRetryPaused has validated the risks.
	return risks
}

// Details returns the JSON for the history event that ends the pause. A replay reads from this JSON which risks the
// user has accepted.
func (o RetryPaused) Details() []byte {
	risks := o.Accepted()
	if risks == 0 {
		return nil
	}
	var details jsonwrite.Object
	return details.String("accept", risks.String()).Done()
}
