package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/snapshot"
	"github.com/edri-io/edri/consensus/transport"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/store"
)

// busyPause is how long this node waits before it repeats a request for a journal segment to a busy peer.
const busyPause = 250 * time.Millisecond

// OpenSegment opens a completed, read-only file (a sealed segment) of the journal, to be sent to a peer.
func (f *Files) OpenSegment(s transport.Segment) (transport.SegmentFile, error) {
	f.Core.Replacing.RLock() // keeps the state open during this call; the returned file stays usable later
	defer f.Core.Replacing.RUnlock()
	file, err := f.Core.Load().Journal().OpenSealed(event.Position(s.First), s.Digest)
	if code := event.CodeOf(err); code == event.CodeNotFound || code == event.CodeCompacted {
		return nil, transport.ErrNoSegment
	}
	if err != nil {
		return nil, err // returning file would put a nil pointer in a non-nil interface
	}
	return file, nil
}

// fetchSegment fetches a completed journal segment from the first source node that has it, and returns the file's size.
// The file appears at the given path only after it is checked and synced. Busy sources are asked again until ctx ends.
//
// The error matches store.ErrIO if this node's disk failed. If no source sends the segment, the error joins the errors
// of all sources. transport.ErrNoSegment means that a source lacks the segment, which may have been deleted.
func (f *Files) fetchSegment(ctx context.Context, s transport.Segment, sources []raft.Server, path string) (int64, error) {
	for {
		size, err := f.fetchOnce(ctx, s, sources, path)
		if !errors.Is(err, transport.ErrSegmentBusy) || ctx.Err() != nil {
			return size, err
		}
		if err := timing.Sleep(ctx, busyPause); err != nil {
			return 0, err
		}
	}
}

// fetchOnce asks the source nodes for a journal segment, each at most once, until one of them sends it.
func (f *Files) fetchOnce(ctx context.Context, s transport.Segment, sources []raft.Server, path string) (int64, error) {
	errs := []error{fmt.Errorf("segment %d comes from none of %d peers", s.First, len(sources))}
	for _, source := range sources {
		size, err := f.stageSegment(ctx, s, string(source.ID), path, func(w io.Writer) (int64, error) {
			return f.peers.FetchSegment(ctx, source.ID, source.Address, s, w)
		})
		if err == nil {
			return size, nil
		}
		if ctx.Err() != nil || IsLocalDiskFailure(err) {
			return 0, err
		}
		if errors.Is(err, store.ErrCorrupt) || errors.Is(err, transport.ErrSegmentDamaged) {
			f.Logger.Warn("a segment came damaged", "first", s.First, "from", source.ID, "error", err)
		}
		errs = append(errs, err)
	}
	return 0, errors.Join(errs...)
}

// stageSegment downloads a journal segment into a temporary file, using the write callback. It checks the file, and
// renames it to the given path.
func (f *Files) stageSegment(ctx context.Context, s transport.Segment, source, path string, write func(io.Writer) (int64, error)) (int64, error) {
	temp := store.TempPath(path)
	file, err := snapshot.CreateStaged(f.Data.Seam, temp)
	if err != nil {
		return 0, err
	}
	size, err := write(file)
	if err != nil {
		return 0, errors.Join(err, file.Discard())
	}
	if err := file.Finish(); err != nil {
		return 0, err
	}
	if _, err := log.CheckSealed(ctx, temp, event.Position(s.First), s.Digest); err != nil {
		return 0, errors.Join(fmt.Errorf("check segment %d of %s: %w", s.First, source, err), store.Remove(f.Data.Seam, temp))
	}
	return size, store.Rename(f.Data.Seam, temp, path)
}

// IsLocalDiskFailure reports whether an error comes from this node's disk, and not from a
// peer's data.
func IsLocalDiskFailure(err error) bool { return store.IsStorageFailure(err) }

// segmentSources returns the nodes that may have the segments of a snapshot: the sender, and the other nodes in the
// snapshot's Raft configuration.
func (f *Files) segmentSources(req *raft.InstallSnapshotRequest) ([]raft.Server, error) {
	configuration, err := decodeMembers(req.Configuration)
	if err != nil {
		return nil, err
	}
	sources := []raft.Server{{ID: raft.ServerID(req.ID), Address: raft.ServerAddress(req.Addr)}}
	for _, s := range configuration.Servers {
		if s.ID != f.ServerID && s.ID != sources[0].ID {
			sources = append(sources, s)
		}
	}
	return sources, nil
}

// decodeMembers decodes a Raft configuration. It turns the library's panic on bad input into an error.
func decodeMembers(b []byte) (c raft.Configuration, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: configuration: %v", snapshot.ErrStream, r)
		}
	}()
	return raft.DecodeConfiguration(b), nil
}

// rotated returns the sources rotated left by n. Rotation spreads the work over the sources, and keeps an unreachable
// source from always being asked first.
func rotated(sources []raft.Server, n int) []raft.Server {
	n %= len(sources)
	return slices.Concat(sources[n:], sources[:n])
}
