package files

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/consensus/internal/snapshot"
	"github.com/edri-io/edri/core"
)

// snapshots presents the state file to Raft as the only snapshot. Raft creates snapshots of two kinds. A local snapshot
// only promises that the state file is durable up to an index. A snapshot from the leader replaces this node's state
// and journal.
type snapshots struct{ files *Files }

var _ raft.SnapshotStore = snapshots{}

const installedPrefix = "installed-"

// List implements raft.SnapshotStore.
func (s snapshots) List() ([]*raft.SnapshotMeta, error) {
	pin, err := s.files.Core.Load().PinDurable()
	if err != nil {
		return nil, err
	}
	defer pin.Close()
	if pin.Meta.Index == 0 {
		return nil, nil
	}
	meta := snapshotMeta(pin)
	return []*raft.SnapshotMeta{&meta}, nil
}

// Open implements raft.SnapshotStore: it makes a copy of the state, for a follower that is too far behind to catch up
// from the Raft log.
func (s snapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	if strings.HasPrefix(id, installedPrefix) {
		// Raft opens the snapshot that it has just received, to hand it to Restore. Raft remembers the returned index
		// and term for the next snapshot that it takes itself.
		received := s.files.install.Load()
		if received == nil {
			return nil, nil, fmt.Errorf("no received snapshot %s", id)
		}
		return &raft.SnapshotMeta{ID: id, Index: received.index, Term: received.term}, io.NopCloser(strings.NewReader("")), nil
	}
	return s.files.export()
}

// Create implements raft.SnapshotStore.
func (s snapshots) Create(_ raft.SnapshotVersion, index, term uint64, _ raft.Configuration, _ uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	return &snapshotSink{files: s.files, index: index, term: term}, nil
}

// snapshotSink is Raft's sink for a snapshot. Nothing is ever written to it. A local snapshot is already in the state
// file, and ReceiveSnapshot stores a leader's snapshot before Raft sees the request.
type snapshotSink struct {
	files       *Files
	index, term uint64
	local       bool // this node took the snapshot itself; see localSnapshot
}

var _ raft.SnapshotSink = (*snapshotSink)(nil)

// ID implements raft.SnapshotSink.
func (s *snapshotSink) ID() string {
	if s.local {
		return fmt.Sprintf("state-%d", s.index)
	}
	return fmt.Sprintf("%s%d", installedPrefix, s.index)
}

// Write implements io.Writer.
func (s *snapshotSink) Write(p []byte) (int, error) {
	return 0, fmt.Errorf("%w: %d bytes after it was received", snapshot.ErrStream, len(p))
}

// Close implements raft.SnapshotSink.
func (s *snapshotSink) Close() error {
	if s.local {
		return nil
	}
	if got := s.files.install.Load(); got == nil || got.index != s.index || got.term != s.term {
		return fmt.Errorf("%w: no snapshot of index %d was received", snapshot.ErrStream, s.index)
	}
	return nil
}

// Cancel implements raft.SnapshotSink.
func (s *snapshotSink) Cancel() error { return nil }

// switchToReceived replaces the current state with the received state, which has the same history plus later entries.
// New readers get the new state. Open views of the old state keep working.
func (f *Files) switchToReceived() error {
	received := f.install.Swap(nil)
	if received == nil {
		return errors.New("no snapshot was received")
	}
	f.flushing.Lock()
	defer f.flushing.Unlock()
	f.applying.Lock()
	defer f.applying.Unlock()
	old := f.Core.Load()
	// The node may have applied entries beyond the snapshot during the transfer.
	if applied, _ := old.AppliedIndex(); applied > received.index {
		return errors.Join(fmt.Errorf("%w: it is of index %d, applied is %d", errStaleSnapshot, received.index, applied), received.discard())
	}
	err := f.Data.SwitchTo(received.path)
	if err == nil {
		err = received.core.Announce()
	}
	if err != nil {
		err = errors.Join(err, received.core.Close())
		f.Fail(err)
		return err
	}
	f.results.Skip()
	f.Core.Replace(received.core)
	defer f.retire(old)
	f.Entries.setBase(datadir.Origin{Index: received.index, Term: received.term})
	if err := received.core.AnnounceReplacement(); err != nil {
		f.Fail(err)
		return err
	}
	f.Progress.Advance(received.index, received.term)
	f.Logger.Info("installed a snapshot", "index", received.index, "position", received.core.Meta().Mark.Last)
	return nil
}

// retire closes and removes a replaced state in the background. This must not block Raft's main loop: closing waits for
// open views, and deleting large files is slow.
func (f *Files) retire(old *core.State) {
	remove := func() {
		path := filepath.Dir(old.Store().Path())
		if err := errors.Join(old.Close(), os.RemoveAll(path), f.Staged.Clear()); err != nil {
			f.Fail(fmt.Errorf("remove replaced state: %w", err))
		}
	}
	if !f.BeginTask() {
		remove()
		return
	}
	go func() {
		defer f.Tasks.Done()
		remove()
	}()
}
