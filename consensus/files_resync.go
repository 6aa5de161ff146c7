package consensus

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/hashicorp/raft"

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

// errReplace means that a node has lost data that Raft relies on. It must rejoin the cluster as a new node, with a new
// id.
var errReplace = errors.New("this node must not vote again under its id: " +
	"empty the data directory and run 'edri cluster replace' on another node to add it as a new node")

var errNoImage = errors.New("this node has no state to give")

func (f *files) resyncing() bool { return f.resync.Load() != nil }

// markDamagedAtOpen marks the directory of a state and its journal as damaged, so that the node never opens it again.
// If the path is empty, the directory in use is unknown, so all data-NNNNNN directories are marked.
func (f *files) markDamagedAtOpen(generation string, why error) error {
	if generation == "" {
		return f.gens.markAll(why)
	}
	if was, err := f.gens.marked(generation); err != nil || was != "" {
		return err
	}
	return f.gens.mark(generation, why)
}

// resyncFloor returns how recent another node's state must be to replace this node's damaged state. The limit is a
// Raft index. An older state would leave a gap before the first entry of this node's log.
func (f *files) resyncFloor(first uint64, damage error) (uint64, error) {
	if first > 0 {
		return first - 1, nil
	}
	// The log is empty only right after a snapshot was installed. So the damaged state ended exactly at that snapshot.
	origin, err := f.gens.newestOrigin()
	if err == nil && origin.Index == 0 {
		err = fmt.Errorf("%w: %w, and neither raft log nor state tell what it has acknowledged", damage, errReplace)
	}
	return origin.Index, err
}

// replaceDamaged replaces the damaged state with a state received from another node.
func (f *files) replaceDamaged(received *installed, from string) error {
	f.install.Store(received)
	if err := f.switchToReceived(); err != nil {
		return err
	}
	need := logNeed{applied: received.index, origin: snapshotOrigin{received.index, received.term}}
	if err := errors.Join(f.reconcileLog(need), f.gens.quarantineMarked(received.path)); err != nil {
		f.fail(err)
		return err
	}
	f.compacted.Store(received.index)
	f.logger.Warn("state and journal were replaced; the damaged ones are in quarantine", "from", from,
		"index", received.index, "quarantine", filepath.Join(f.gens.dir, quarantineDir))
	f.resync.Store(nil)
	return nil
}

// receiveState copies another node's state and journal into a new directory, to replace this node's damaged data. It
// checks every row, because the other node may have damage that it has not noticed yet. It reuses this node's completed
// journal segments if their digests are correct, and fetches the other segments.
func (f *files) receiveState(from raft.ServerID, address string, sources []raft.Server) (*installed, error) {
	leave := f.staged.use()
	defer leave()
	r := &reception{files: f, sources: sources}
	got, err := r.build(f.lifetime,
		func() error { return r.fetchImage(from, address) },
		func() error { return r.salvageSegments(f.lifetime) })
	if err != nil {
		return nil, fmt.Errorf("receive state: %w", err)
	}
	return got, nil
}

// fetchImage downloads another node's state file and last journal segment into r.dir.
func (r *reception) fetchImage(from raft.ServerID, address string) error {
	f := r.files
	got := &snapshotReceiver{dir: r.dir, seam: f.gens.seam}
	err := f.peers.FetchImage(f.lifetime, from, address, got)
	if err == nil {
		err = got.finish()
	}
	if err != nil {
		return errors.Join(err, got.abort())
	}
	r.manifest = got.manifest
	if floor := f.resync.Load().floor; r.manifest.Index < floor {
		return fmt.Errorf("its state goes to entry %d, the raft log here begins after %d", r.manifest.Index, floor)
	}
	return nil
}

// salvageSegments puts the completed (sealed) journal segments into r.dir. It reuses the intact segments among this
// node's damaged data, and fetches the others.
func (r *reception) salvageSegments(ctx context.Context) error {
	damaged, err := r.files.gens.latest(r.dir)
	if err != nil {
		return err
	}
	own := map[uint64]log.SegmentInfo{}
	for _, s := range r.manifest.Sealed {
		name := s.name()
		own[s.First] = log.SegmentInfo{First: event.Position(s.First), Last: event.Position(s.Last), Sealed: true, Digest: name.Digest}
	}
	if damaged == "" {
		own = nil
	}
	return r.provideAll(ctx, own, damaged)
}

// Image returns this node's state and journal as a snapshot stream, and the stream's size. A node whose own state is
// damaged asks for it.
func (f *files) Image() (io.ReadCloser, int64, error) {
	if f.raft.Load() == nil || f.resyncing() || !f.beginTask() {
		return nil, 0, errNoImage
	}
	defer f.tasks.Done()
	meta, stream, err := f.export()
	if err != nil {
		return nil, 0, err
	}
	if meta.Index == 0 {
		return nil, 0, errors.Join(errNoImage, stream.Close())
	}
	return stream, meta.Size, nil
}
