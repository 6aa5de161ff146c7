package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/consensus/internal/snapshot"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/store"
)

// receiveBufferBytes is how many bytes of an incoming snapshot are read at once.
const receiveBufferBytes = 256 << 10

var errStaleSnapshot = errors.New("the snapshot is older than this node's state")

// Installed holds a received snapshot that is ready for use: it is complete, synced and already open in its own
// directory. Raft's main loop blocks while it installs a snapshot. So the slow work is done beforehand, and the loop
// only switches directories.
type Installed struct {
	path        string
	index, term uint64
	core        *core.State
}

func (i *Installed) discard() error { return errors.Join(i.core.Close(), os.RemoveAll(i.path)) }

// reception builds a new directory with the state and the journal of a received snapshot. The snapshot itself has only
// the last journal segment. The earlier segments come from this node's own files, the archive or other nodes.
type reception struct {
	files    *Files
	dir      string // the new directory
	manifest *snapshot.Manifest
	own      map[uint64]log.SegmentInfo // this node's completed journal segments, by first position
	ownDir   string
	sources  []raft.Server

	streamed, fetched, archived, reused int64 // bytes obtained in each way
	fetches                             int   // number of segments fetched from members
}

// ReceiveSnapshot stores a snapshot that the leader sends. It implements transport.Receiver. The snapshot takes effect
// only when Raft calls Restore. If this attempt fails, the fetched segments stay for the next attempt.
func (f *Files) ReceiveSnapshot(ctx context.Context, stream io.Reader, req *raft.InstallSnapshotRequest) (release func(), err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(f.Lifetime, func() { cancel(context.Cause(f.Lifetime)) })()
	leave := f.Staged.Use()
	received, err := f.receive(ctx, stream, req)
	leave()
	if err != nil {
		err = fmt.Errorf("receive snapshot: %w", err)
		f.notReceived(req, err)
		return nil, err
	}
	f.install.Store(received)
	return func() {
		if !f.install.CompareAndSwap(received, nil) {
			return // Restore has taken the snapshot
		}
		if err := received.discard(); err != nil {
			f.Fail(fmt.Errorf("discard received snapshot: %w", err))
		}
	}, nil
}

// notReceived handles a failed snapshot transfer. It stops the node if the node's disk has failed, or if its binary is
// too old for the received state. A peer's fault does not stop the node.
//
// If the disk is merely full, notReceived only removes the journal segments downloaded so far. The current state is
// untouched, and the node can still vote.
func (f *Files) notReceived(req *raft.InstallSnapshotRequest, err error) {
	full := errors.Is(err, syscall.ENOSPC)
	if IsLocalDiskFailure(err) && !full || errors.Is(err, core.ErrUndecodable) {
		f.Fail(err)
		return
	}
	f.Logger.Warn("a snapshot was not received", "index", req.LastLogIndex, "from", string(req.ID), "error", err)
	if full {
		if err := f.Staged.Clear(); err != nil {
			f.Logger.Warn("staged segments were not removed", "error", err)
		}
	}
}

func (f *Files) receive(ctx context.Context, stream io.Reader, req *raft.InstallSnapshotRequest) (_ *Installed, err error) {
	began := time.Now()
	if applied, _ := f.Progress.Get(); applied > req.LastLogIndex {
		return nil, fmt.Errorf("%w: it is of index %d, applied is %d", errStaleSnapshot, req.LastLogIndex, applied)
	}
	r := &reception{files: f}
	if r.sources, err = f.segmentSources(req); err != nil {
		return nil, err
	}
	got, err := r.build(ctx,
		func() error { return r.readStream(stream, req) },
		func() error { return r.provideSegments(ctx) })
	if err != nil {
		return nil, err
	}
	f.Logger.Info("received a snapshot", "index", got.index, "from", string(req.ID), "segments", len(r.manifest.Sealed), "fetched", r.fetches,
		"streamed_bytes", r.streamed, "fetched_bytes", r.fetched, "reused_bytes", r.reused, "archive_bytes", r.archived, "took", time.Since(began))
	return got, nil
}

// build creates a new directory for the received state and journal, fills it and opens it. After an error it removes
// the directory.
//
// The first callback writes the state and the last journal segment. The second callback writes the earlier segments.
func (r *reception) build(ctx context.Context, files, segments func() error) (_ *Installed, err error) {
	if r.dir, err = r.files.Data.Fresh(); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(r.dir))
		}
	}()
	check := func() error { return r.checkFiles(ctx) }
	for _, step := range []func() error{files, check, segments, r.sync} {
		if err := step(); err != nil {
			return nil, err
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
	}
	return r.open()
}

// readStream writes the files of the incoming snapshot into r.dir, and checks that the snapshot matches Raft's request.
func (r *reception) readStream(stream io.Reader, req *raft.InstallSnapshotRequest) error {
	files := &snapshot.Receiver{Dir: r.dir, Seam: r.files.Data.Seam}
	n, err := io.CopyBuffer(files, stream, make([]byte, receiveBufferBytes))
	if err == nil {
		err = files.Finish()
	}
	if err != nil {
		return errors.Join(err, files.Abort())
	}
	m := files.Manifest
	if m.Index != req.LastLogIndex || m.Term != req.LastLogTerm {
		return fmt.Errorf("%w: it is of index %d and term %d, not %d and %d", snapshot.ErrStream, m.Index, m.Term, req.LastLogIndex, req.LastLogTerm)
	}
	r.manifest, r.streamed = m, n
	r.files.Logger.Info("receiving a snapshot", "index", m.Index, "from", string(req.ID), "segments", len(m.Sealed))
	return nil
}

// checkFiles verifies the whole content of the received files, because they may have been damaged on the sender.
func (r *reception) checkFiles(ctx context.Context) error {
	for _, f := range r.manifest.Files {
		path := filepath.Join(r.dir, filepath.FromSlash(f.Name))
		var err error
		if f.Name == snapshot.StateFile {
			err = store.CheckFile(ctx, path)
		} else {
			_, err = log.CheckSegmentFile(ctx, path)
		}
		if err != nil {
			return fmt.Errorf("check received %s: %w", f.Name, err)
		}
	}
	return nil
}

// provideSegments puts the snapshot's completed (sealed) journal segments into r.dir. It reuses the segments that this
// node already has.
func (r *reception) provideSegments(ctx context.Context) error {
	state := r.files.Core.Load()
	defer state.Journal().Hold()() // keeps the segment files from being deleted before they are linked
	own := map[uint64]log.SegmentInfo{}
	for _, s := range state.Journal().Segments() {
		if s.Sealed {
			own[uint64(s.First)] = s
		}
	}
	return r.provideAll(ctx, own, filepath.Dir(state.Store().Path()))
}

// provideAll puts all completed (sealed) journal segments of the snapshot into r.dir. It may reuse the local segments
// that the map lists. Their files are in the given directory (generation).
func (r *reception) provideAll(ctx context.Context, own map[uint64]log.SegmentInfo, generation string) error {
	r.own, r.ownDir = own, generation
	for i, s := range r.manifest.Sealed {
		if err := ctx.Err(); err != nil {
			return context.Cause(ctx)
		}
		if err := r.provide(ctx, s, rotated(r.sources, i)); err != nil {
			return err
		}
	}
	return nil
}

// provide puts one journal segment into r.dir. It tries these sources in order: this node's own copy, a copy downloaded
// in an earlier attempt, the archive, and the other nodes.
func (r *reception) provide(ctx context.Context, s snapshot.ManifestSegment, sources []raft.Server) error {
	f, name := r.files, s.Name()
	target := filepath.Join(r.dir, filepath.FromSlash(snapshot.SegmentFile(event.Position(s.First))))
	done, err := r.reuseOwn(ctx, s, target)
	if done || err != nil {
		return err
	}
	staged := f.Staged.Path(name)
	sound, why, err := f.Staged.Take(ctx, name)
	if why != nil {
		f.Logger.Warn("a staged segment is damaged, and fetched again", "first", s.First, "error", why)
	}
	if err != nil {
		return err
	}
	if sound {
		r.reused += fileSize(staged)
	} else {
		if err := r.fetch(ctx, s, sources, staged); err != nil {
			return err
		}
		f.Staged.SetStagedChecked(name)
	}
	return snapshot.LinkFile(f.Data.Seam, staged, target)
}

// fetch downloads a journal segment to the given path. It tries the archive first, and then the other nodes.
func (r *reception) fetch(ctx context.Context, s snapshot.ManifestSegment, sources []raft.Server, path string) error {
	archived, err := r.files.fetchArchived(ctx, s, path)
	if err != nil {
		return err
	}
	if archived {
		r.archived += s.ObjectSize
		return nil
	}
	size, err := r.files.fetchSegment(ctx, s.Name(), sources, path)
	if err != nil {
		return err
	}
	r.fetched += size
	r.fetches++
	r.files.Logger.Debug("fetched a segment", "first", s.First, "last", s.Last, "bytes", size)
	return nil
}

// reuseOwn hard-links this node's copy of a segment to the target path, if the copy is intact. It reports whether it
// made the link.
func (r *reception) reuseOwn(ctx context.Context, s snapshot.ManifestSegment, target string) (bool, error) {
	f, name := r.files, s.Name()
	own, ok := r.own[s.First]
	if !ok || own.Digest != name.Digest || uint64(own.Last) != s.Last {
		return false, nil
	}
	path := filepath.Join(r.ownDir, filepath.FromSlash(snapshot.SegmentFile(own.First)))
	if !f.Staged.IsOwnChecked(name) {
		if _, err := log.CheckSealed(ctx, path, own.First, own.Digest); err != nil {
			f.Logger.Warn("this node's segment is not reused", "first", s.First, "error", err)
			return false, context.Cause(ctx)
		}
		f.Staged.SetOwnChecked(name)
	}
	err := snapshot.LinkFile(f.Data.Seam, path, target)
	if errors.Is(err, os.ErrNotExist) {
		return false, nil // retention has deleted the file
	}
	r.reused += fileSize(path)
	return err == nil, err
}

func fileSize(path string) int64 {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return info.Size()
}

// sync records the snapshot's index and term in r.dir, and syncs the directories so that the received files survive a
// crash.
func (r *reception) sync() error {
	seam := r.files.Data.Seam
	if err := datadir.WriteOrigin(seam, r.dir, datadir.Origin{Index: r.manifest.Index, Term: r.manifest.Term}); err != nil {
		return err
	}
	if err := store.SyncDir(seam, filepath.Join(r.dir, snapshot.JournalDir)); err != nil {
		return err
	}
	return store.SyncDir(seam, r.dir)
}

// open opens the received state in r.dir, and checks that its index and term match the snapshot's manifest. Only then
// may the snapshot be installed.
func (r *reception) open() (*Installed, error) {
	state, err := core.Open(r.dir, r.files.Config.Core)
	if err != nil {
		return nil, fmt.Errorf("open received state: %w", err)
	}
	if index, term := state.AppliedIndex(); index != r.manifest.Index || term != r.manifest.Term {
		return nil, errors.Join(fmt.Errorf("%w: the state is of index %d and term %d, not %d and %d", snapshot.ErrStream,
			index, term, r.manifest.Index, r.manifest.Term), state.Close())
	}
	return &Installed{path: r.dir, index: r.manifest.Index, term: r.manifest.Term, core: state}, nil
}
