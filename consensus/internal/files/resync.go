package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/consensus/internal/snapshot"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// A node whose state or journal is damaged fetches them from another node before it starts Raft. It keeps its id,
// because its acknowledged entries and its votes are in the Raft log and the stable store, which are intact. Until the
// fetch is complete, the node does not vote, acknowledge entries or serve requests.
//
//	raft log               first ─────────────── last
//	fetched state   ─────────▲ index >= first-1
//
// Any member's state is usable if it reaches the start of this node's Raft log. A state holds only committed entries,
// and the log has the rest. An older state is refused, because it would leave a gap in the entries that this node has
// acknowledged.
type resyncState struct {
	damage error  // the error that revealed the damage
	floor  uint64 // minimum applied index of the fetched state
}

// ErrReplace means that a node has lost data that Raft relies on. It must rejoin the cluster as a new node, with a new
// id.
var ErrReplace = errors.New("this node must not vote again under its id: " +
	"empty the data directory and run 'edri cluster replace' on another node to add it as a new node")

// ErrNoImage means that a node cannot give its state to another node.
var ErrNoImage = errors.New("this node has no state to give")

// Resyncing reports whether the state is damaged and has not been replaced yet.
func (f *Files) Resyncing() bool { return f.resync.Load() != nil }

// markDamagedAtOpen marks the directory of a state and its journal as damaged, so that the node never opens it again.
// If the path is empty, the directory in use is unknown, so all data-NNNNNN directories are marked.
func (f *Files) markDamagedAtOpen(generation string, why error) error {
	if generation == "" {
		return f.Data.MarkAll(why)
	}
	if was, err := f.Data.Marked(generation); err != nil || was != "" {
		return err
	}
	return f.Data.Mark(generation, why)
}

// resyncFloor returns how recent another node's state must be to replace this node's damaged state. The limit is a
// Raft index. An older state would leave a gap before the first entry of this node's log.
func (f *Files) resyncFloor(first uint64, damage error) (uint64, error) {
	if first > 0 {
		return first - 1, nil
	}
	// The log is empty only right after a snapshot was installed. So the damaged state ended exactly at that snapshot.
	origin, err := f.Data.NewestOrigin()
	if err == nil && origin.Index == 0 {
		err = fmt.Errorf("%w: %w, and neither raft log nor state tell what it has acknowledged", damage, ErrReplace)
	}
	return origin.Index, err
}

// ReplaceDamaged replaces the damaged state with a state received from another node.
func (f *Files) ReplaceDamaged(received *Installed, from string) error {
	f.install.Store(received)
	if err := f.switchToReceived(); err != nil {
		return err
	}
	need := logNeed{applied: received.index, origin: datadir.Origin{Index: received.index, Term: received.term}}
	if err := errors.Join(f.reconcileLog(need), f.Data.QuarantineMarked(received.path)); err != nil {
		f.Fail(err)
		return err
	}
	f.compacted.Store(received.index)
	f.Logger.Warn("state and journal were replaced; the damaged ones are in quarantine", "from", from,
		"index", received.index, "quarantine", filepath.Join(f.Data.Dir, datadir.QuarantineDir))
	f.resync.Store(nil)
	return nil
}

// ReceiveState copies another node's state and journal into a new directory, to replace this node's damaged data. It
// checks every row, because the other node may have damage that it has not noticed yet. It reuses this node's completed
// journal segments if their digests are correct, and fetches the other segments.
func (f *Files) ReceiveState(from raft.ServerID, address string, sources []raft.Server) (*Installed, error) {
	leave := f.Staged.Use()
	defer leave()
	r := &reception{files: f, sources: sources}
	got, err := r.build(f.Lifetime,
		func() error { return r.fetchImage(from, address) },
		func() error { return r.salvageSegments(f.Lifetime) })
	if err != nil {
		return nil, fmt.Errorf("receive state: %w", err)
	}
	return got, nil
}

// fetchImage downloads another node's state file and last journal segment into r.dir.
func (r *reception) fetchImage(from raft.ServerID, address string) error {
	f := r.files
	got := &snapshot.Receiver{Dir: r.dir, Seam: f.Data.Seam}
	err := f.peers.FetchImage(f.Lifetime, from, address, got)
	if err == nil {
		err = got.Finish()
	}
	if err != nil {
		return errors.Join(err, got.Abort())
	}
	r.manifest = got.Manifest
	if floor := f.resync.Load().floor; r.manifest.Index < floor {
		return fmt.Errorf("its state goes to entry %d, the raft log here begins after %d", r.manifest.Index, floor)
	}
	return nil
}

// salvageSegments puts the completed (sealed) journal segments into r.dir. It reuses the intact segments among this
// node's damaged data, and fetches the others.
func (r *reception) salvageSegments(ctx context.Context) error {
	damaged, err := r.files.Data.Latest(r.dir)
	if err != nil {
		return err
	}
	own := map[uint64]log.SegmentInfo{}
	for _, s := range r.manifest.Sealed {
		name := s.Name()
		own[s.First] = log.SegmentInfo{First: event.Position(s.First), Last: event.Position(s.Last), Sealed: true, Digest: name.Digest}
	}
	if damaged == "" {
		own = nil
	}
	return r.provideAll(ctx, own, damaged)
}

// Image returns this node's state and journal as a snapshot stream, and the stream's size. A node whose own state is
// damaged asks for it.
func (f *Files) Image() (io.ReadCloser, int64, error) {
	if f.Raft.Load() == nil || f.Resyncing() || !f.BeginTask() {
		return nil, 0, ErrNoImage
	}
	defer f.Tasks.Done()
	meta, stream, err := f.export()
	if err != nil {
		return nil, 0, err
	}
	if meta.Index == 0 {
		return nil, 0, errors.Join(ErrNoImage, stream.Close())
	}
	return stream, meta.Size, nil
}
