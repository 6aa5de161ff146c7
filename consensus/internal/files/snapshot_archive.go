package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/consensus/internal/snapshot"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/format/archive"
)

// A node that receives a snapshot fetches the journal's files from the archive, to reduce the load on the other nodes.
// The archive may fail, or take longer than archivePatience to read archiveRangeBytes. The receiver then asks only the
// other nodes, until archivePause has passed.
const (
	archiveRangeBytes = 4 << 20
	archivePatience   = 5 * time.Second
	archivePause      = time.Minute
)

// segmentArchive reads journal files (segments) from the archive, for a node that receives a snapshot.
type segmentArchive struct {
	objects.Store // nil: the node has no archive
	keys          *encryption.Keys
	pausedUntil   atomic.Int64 // the archive is not used before this time, in nanoseconds since 1970
}

// Get implements objects.Store. Its errors do not wrap their cause, so that a disk failure of the archive is never
// mistaken for a failure of this node's disk.
func (a *segmentArchive) Get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, archivePatience)
	defer cancel()
	data, err := archive.Encrypted(a.Store, a.keys).Get(ctx, name, offset, length)
	if err == nil {
		return data, nil
	}
	onlyThisObject := errors.Is(err, fs.ErrNotExist) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, objects.ErrFrozen) ||
		errors.Is(err, archive.ErrDamaged)
	if !onlyThisObject {
		a.pausedUntil.Store(time.Now().Add(archivePause).UnixNano())
	}
	return nil, fmt.Errorf("read the archive: %v", err)
}

// fetchArchived fetches a segment from the archive, and reports whether that worked. It returns an error only if this
// node's disk fails or ctx ends.
func (f *Files) fetchArchived(ctx context.Context, s snapshot.ManifestSegment, path string) (bool, error) {
	name, named := archive.ParseName(s.Object)
	if !named || f.archive.Store == nil || time.Now().UnixNano() < f.archive.pausedUntil.Load() {
		return false, nil
	}
	content := archive.NewReaderSize(ctx, &f.archive, archive.File{Name: name, Size: s.ObjectSize}, archiveRangeBytes)
	_, err := f.stageSegment(ctx, s.Name(), "the archive", path, func(w io.Writer) (int64, error) {
		return io.Copy(w, archive.Checked(name, content))
	})
	if err == nil || IsLocalDiskFailure(err) {
		return err == nil, err
	}
	f.Logger.Warn("the archive did not give a segment, so the members are asked", "first", s.First, "error", err)
	return false, context.Cause(ctx)
}
