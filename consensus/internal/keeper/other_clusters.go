package keeper

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/format/archive"
)

// OtherClustersWarning returns a warning if the archive has base backups of an unrelated cluster. A single node that
// has lost its data directory starts as a new cluster if the archive is unreachable then. These backups are the only sign
// of the loss. Clusters may also share an archive on purpose, so this is no alarm.
//
// The result is "" for a restored cluster, and if the archive cannot be listed.
func (a *Archive) OtherClustersWarning(ctx context.Context) string {
	state, err := a.State()
	if err != nil || len(state.Earlier) > 0 || state.Owner != state.Epoch {
		return ""
	}
	others := OtherClusters(ctx, a.Store, state.Epoch)
	if len(others) == 0 {
		return ""
	}
	return fmt.Sprintf("the archive also has the backups of another cluster (epoch %s); if this cluster started empty "+
		"because its data directory is lost or not mounted, stop it, and then mount the directory or run 'edri restore' with --epoch",
		strings.Join(others, ", "))
}

// OtherClusters returns the epochs other than own that have base backups in an archive. It returns none if the archive
// cannot be listed.
func OtherClusters(ctx context.Context, store objects.Store, own event.Epoch) []string {
	ctx, cancel := context.WithTimeout(ctx, reportPatience)
	defer cancel()
	const maxFolders = 20
	folders, err := objects.TopNames(ctx, store, maxFolders)
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(folders, func(folder string) bool {
		epoch, err := event.ParseEpoch(folder)
		if err != nil || epoch == own {
			return true
		}
		bases, _ := store.ListAfter(ctx, fmt.Sprintf("%s/%s", epoch, archive.Base), "", 1)
		return len(bases) == 0
	})
}
