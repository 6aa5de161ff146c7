package keys

import (
	"context"
	"net/url"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/seen"
	"github.com/edri-io/edri/server/console/internal/ui"
)

// revisionSeen returns the revision that the reader saw. Without it, a change could overwrite another change.
func revisionSeen(a url.Values) (event.Position, error) {
	if _, err := ui.Required(a, "revision"); err != nil {
		return 0, err
	}
	n, err := ui.NumberOf(a, "revision")
	return event.Position(n), err
}

// expectSeen returns the revision that the reader saw, and a context in which a write may expect it. It fails if the
// reader's page is from before a restore.
func expectSeen(v *ui.Visit, a url.Values) (context.Context, event.Position, error) {
	revision, err := revisionSeen(a)
	if err != nil || !a.Has("epoch") {
		return v.Ctx, revision, err
	}
	epoch, err := v.Client.Epoch(v.Ctx)
	if err != nil {
		return nil, 0, err
	}
	if a.Get("epoch") != epoch.String() {
		return nil, 0, event.Errorf(event.CodeEpochChanged, "the cluster was restored or replaced after this page was loaded: reload the page")
	}
	ctx := seen.Begin(v.Ctx)
	seen.In(ctx).Saw(epoch, seen.Key(a.Get("bucket"), a.Get("key")), uint64(revision))
	return ctx, revision, nil
}
