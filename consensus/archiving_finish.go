package consensus

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/hashicorp/raft"
)

// ErrUnarchived means that a node has stopped with writes that may be missing from the archive; see
// ArchiveConfig.MustFinish.
var ErrUnarchived = errors.New("the archive may lack this node's last writes")

// finish uploads a stopping node's last writes to the archive. It returns an error only if the archive must finish.
func (a *archiving) finish(ctx context.Context) error {
	if a.uploads == nil || a.env.HasFailed() {
		return nil
	}
	if why := a.uploadRest(ctx); why != "" && a.archiveConfig.MustFinish {
		return fmt.Errorf("%w, so keep the data directory: %s", ErrUnarchived, why)
	}
	return nil
}

// uploadRest uploads the writes that the archive lacks, and returns why some may still be missing, or "". It does
// nothing if another node leads, because that leader will upload them.
func (a *archiving) uploadRest(ctx context.Context) (why string) {
	r := a.env.Raft.Load()
	if r == nil {
		if empty, err := a.storage.IsEmpty(); err == nil && empty {
			return ""
		}
		return a.doubt("the node stopped before it had started", "start the node again")
	}
	if a.hearsLeader(r) {
		return ""
	}
	// A leadership transfer may have used up the deadline of ctx, so start a new timeout.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), finishPatience)
	defer cancel()
	if err := a.uploads.UploadAlone(ctx); err != nil {
		a.env.Logger.Error("the archive may lack this node's last writes; keep the data directory, and start the node again to upload them",
			"last_position", a.env.Core.Load().Meta().Mark.Last, "error", err)
		return err.Error()
	}
	uploaded := a.uploads.Uploaded()
	if uploaded == math.MaxUint64 { // nothing waits for an upload, and the status says why
		return "this cluster does not write to the archive"
	}
	if a.hasWritesAfter(uploaded, r.LastIndex()) {
		return a.doubt("the node cannot tell whether they were committed", "start a majority of the nodes")
	}
	return ""
}

// doubt logs why the node cannot tell whether the archive has all of its writes, and returns the reason with its remedy.
func (a *archiving) doubt(why, remedy string) string {
	a.env.Logger.Warn(fmt.Sprintf("%v, since %s; keep the data directory, and %s to upload them", ErrUnarchived, why, remedy))
	return fmt.Sprintf("%s; %s to upload them", why, remedy)
}

// hearsLeader reports whether another node leads. It waits up to contactPatience until some leader has committed a
// command of its term. Before that, a new leader cannot tell which writes were committed, and may need this node for its
// majority.
func (a *archiving) hearsLeader(r *raft.Raft) bool {
	began := time.Now()
	heard := func() bool { return r.State() == raft.Follower && a.knowsLeader() && r.LastContact().After(began) }
	for !a.env.Leads() && time.Since(began) < contactPatience {
		if heard() && a.env.Progress.LastTerm() == r.CurrentTerm() {
			return true
		}
		time.Sleep(contactPatience / 50)
	}
	return heard()
}

// hasWritesAfter reports whether the Raft log may have an acknowledged write in the index range (after, last].
//
// Entries that this node proposed as the leader do not count. The node acknowledged them only after applying them, and
// the caller has already uploaded all applied entries.
func (a *archiving) hasWritesAfter(after, last uint64) bool {
	led := max(a.env.LeadsIn(), a.uploads.LedIn())
	for index := last; index > after; index-- {
		var entry raft.Log
		err := a.storage.Log.GetLog(index, &entry)
		if err != nil || entry.Type == raft.LogCommand && entry.Term != led && !a.beginsTerm(index) {
			return true
		}
	}
	return false
}

// beginsTerm reports whether the command at an index follows the no-op that Raft writes for each new leader. Such a
// command has no client's write, because a leader proposes nothing else until it is applied; see leader.establish.
func (a *archiving) beginsTerm(index uint64) bool {
	var before raft.Log
	return a.storage.Log.GetLog(index-1, &before) == nil && before.Type == raft.LogNoop
}
