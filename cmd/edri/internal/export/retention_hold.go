package export

import (
	"bytes"
	"context"
	"fmt"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// The hold is a paused subscription that stands at the first position that the destination lacks.
const (
	holdPrefix = "export-"
	holdNote   = "keeps events from retention until 'edri events export' has them; remove it if the export has ended for good"
)

// moveHold moves the hold to the checkpoint. Only a follower creates a hold, or needs the rights for one.
func (r *run) moveHold(ctx context.Context) error {
	if r.state.Hold == "" {
		return nil
	}
	err := r.placeHold(ctx, managers.Start{Position: r.state.Through + 1})
	if event.CodeOf(err) == event.CodeCompacted { // the next read judges the gap
		err = r.placeHold(ctx, managers.Start{First: true})
	}
	code := event.CodeOf(err)
	if err == nil || !r.Follow && (code == event.CodeNotFound || code == event.CodeDenied) {
		return nil
	}
	return fmt.Errorf("hold retention back with the subscription %s: %w", r.state.Hold, err)
}

func (r *run) placeHold(ctx context.Context, start managers.Start) error {
	name := r.state.Hold
	hold, err := r.client.Subscription(ctx, name, client.Linearizable)
	switch {
	case r.Follow && event.CodeOf(err) == event.CodeNotFound:
		err = r.createHold(ctx, start)
	case err == nil && (hold.Cursor+1 != start.Position || hold.Pending > 0):
		_, err = r.client.SeekSubscription(ctx, name, start)
	}
	if err == nil && !hold.Paused {
		_, err = r.client.PauseSubscription(ctx, name, holdNote)
	}
	return err
}

// createHold holds as many events as the caller's rights allow. Once an event is deleted, nobody can
// tell whether the export would have selected it, so any deleted event is a gap.
func (r *run) createHold(ctx context.Context, start managers.Start) error {
	// A subscription selects edri's own events only if its filter names their types.
	own := event.Filter{Prefix: map[string]string{"type": event.OwnTypePrefix}}
	runs := event.Filter{Prefix: map[string]string{"type": "io.serverlessworkflow."}}
	all := event.Filter{Any: []event.Filter{own, runs, {Not: &own}}}
	var err error
	for _, hold := range []event.Subscription{
		{Filter: all},
		{Filter: all, Stream: r.Query.Stream, StreamPrefix: r.Query.StreamPrefix},
		{Stream: r.Query.Stream, StreamPrefix: r.Query.StreamPrefix},
	} {
		hold.Name = r.state.Hold
		hold.Description = holdNote
		_, err = r.client.CreateSubscription(ctx, hold, start)
		if event.CodeOf(err) != event.CodeDenied {
			break
		}
	}
	return err
}

func (r *run) isAuditOfHold(e *event.Recorded) bool {
	return strings.HasPrefix(e.Type, "edri.control.") && bytes.Contains(e.Data, []byte(`"`+holdPrefix))
}
