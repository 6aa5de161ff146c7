package traces

import (
	"cmp"
	"fmt"

	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/format/wire"
)

// partialSuccess returns the rejection or the warning in an ExportTraceServiceResponse, or nil.
// OTLP forbids sending such a batch again.
func partialSuccess(answer []byte) error {
	var partial []byte
	for f := wire.Walk(answer); f.Next(); {
		if f.Number == 1 {
			f.SetBytes(&partial)
		}
	}
	var rejected int64
	var message []byte
	for f := wire.Walk(partial); f.Next(); {
		switch f.Number {
		case 1:
			f.SetInt64(&rejected)
		case 2:
			f.SetBytes(&message)
		}
	}
	switch {
	case rejected > 0:
		return fmt.Errorf("the collector rejected %s: %.500s", plural.Count(uint64(rejected), "span"), cmp.Or(string(message), "it gives no reason"))
	case len(message) > 0:
		return fmt.Errorf("the collector warns: %.500s", message)
	}
	return nil
}
