package workflows

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// Match selects events of the journal.
type Match = machine.Match

// NextEvent returns a future of the first event that match selects. The wait can fail with:
//
//   - ErrorTooLarge: as CloudEvents JSON, the event exceeds 1 MiB minus 4 KiB. The details say
//     where the event is.
//   - ErrorCompacted: events after match.After were removed by retention, or by a purge of the
//     stream that match names.
func NextEvent(ctx Context, match Match) *Future[event.Recorded] {
	return &Future[event.Recorded]{machine.AwaitEvent(ctx, match)}
}
