package owners

import "context"

// DeleteRuns takes the steps of a round that delete the blobs and the runs, as a new leader does.
func DeleteRuns(ctx context.Context, n Node, found *Found) error {
	d := deleter{n, found, &erasedRuns{ids: map[uint64]string{}}}
	if err := d.deleteBlobs(ctx); err != nil {
		return err
	}
	return d.deleteRuns(ctx)
}
