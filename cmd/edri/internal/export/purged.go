package export

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/rights"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/warnings"
)

// dropPurged takes the events out of a follower's spool that were purged while they waited there. Somebody may already
// have removed them from the destination's files. The hold keeps retention from deleting such events.
func (r *run) dropPurged(ctx context.Context) error {
	s := r.spool
	if s == nil || !s.hasWaited {
		return nil
	}
	left := 0
	err := r.readAgain(ctx, s.File, func(context.Context, *event.Recorded) error {
		left++
		return nil
	})
	if err != nil || left == s.Events {
		return err
	}
	r.dropSpool()
	r.reporter.Warn(warnings.DeletedEvents, fmt.Sprintf("the export leaves out %s of the positions %d to %d, which a purge has deleted",
		plural.Count(s.Events-left, "event"), s.First, s.Last))
	return r.readAgain(ctx, s.File, r.addToSpool)
}

// readAgain gives add the selected events that are left in a file's range.
func (r *run) readAgain(ctx context.Context, f File, add addFunc) error {
	q := r.Query
	q.From = f.First
	q.To = f.Last
	q.Since = r.state.Since
	q.Until = time.Time{}
	q.Epoch = r.epoch
	q.Consistency = client.Linearizable
	q.StrictWhere = r.state.Version != convertingVersion
	q.LenientWhere = true
	reader := r.client.OpenRead(rights.Require(ctx, r.identity, q), q)
	defer reader.Close()
	reader.OnWarning(func(string) {}) // the caller counts the deleted events
	for reader.Next() {
		e := reader.Event()
		if err := add(ctx, &e); err != nil {
			return err
		}
		f.First = e.Position + 1
	}
	gone, ok := errors.AsType[*event.Error](reader.Err())
	if !ok || gone.Code != event.CodeCompacted || gone.First <= f.First {
		return reader.Err()
	}
	if gone.First > f.Last {
		return nil
	}
	f.First = gone.First
	return r.readAgain(ctx, f, add)
}
