package run

import (
	"fmt"
	"io"
	"testing"
)

// Histories and retry policies have these names, so they must not follow the types to other packages.
func TestErrorTypesKeepTheirRecordedNames(t *testing.T) {
	t.Parallel()
	for want, err := range map[string]error{
		"workflows.Divergence":    &Divergence{},
		"workflows.continued":     &Continuation{},
		"workflows.timeoutError":  TimeoutError("heartbeat"),
		"workflows.refusedResult": RefusedResult{Err: io.EOF},
	} {
		for _, err := range []error{err, fmt.Errorf("charge: %w", err)} {
			if got := ToRecorded(err).Type; got != want {
				t.Errorf("%T is recorded as %q, want %q", err, got, want)
			}
		}
	}
}
