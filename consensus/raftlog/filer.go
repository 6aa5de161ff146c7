package raftlog

import (
	"fmt"
	"sync"

	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// filer creates, opens and deletes log files for the library raft-wal. It wraps the library's own implementation, and
// works around the bugs listed in doc.go. Its readers never reuse the buffers that they return, so decoded entries may
// point into them.
type filer struct {
	*segment.Filer
	dir   string
	files *files
	meta  *metaStore

	// offsets has the file offset of each entry, for the finished log files that lack an index. The key is the segment
	// id. The map is filled before raft-wal opens, and is read-only afterwards.
	offsets map[uint64][]uint32

	mu       sync.Mutex
	fatal    func(error) error // nil until the log is open
	rotating chan struct{}     // closed once the switch to the next log file is done; nil between switches
}

var _ types.SegmentFiler = (*filer)(nil)

// Create implements types.SegmentFiler. It treats errors as fatal, because raft-wal would only log a failed switch to
// the next log file.
func (f *filer) Create(info types.SegmentInfo) (types.SegmentWriter, error) {
	info.Codec = codecID
	w, err := f.Filer.Create(info)
	if err == nil {
		err = f.meta.created(info.ID)
	}
	if err != nil {
		return nil, f.fail(fmt.Errorf("create segment %s: %w", segment.FileName(info), err))
	}
	f.rotated()
	return writer{w, f}, nil
}

// RecoverTail implements types.SegmentFiler.
func (f *filer) RecoverTail(info types.SegmentInfo) (types.SegmentWriter, error) {
	w, err := f.Filer.RecoverTail(info)
	if err != nil {
		return nil, err
	}
	f.files.limitTail(int64(info.SizeLimit))
	return writer{w, f}, nil
}

// Open implements types.SegmentFiler.
func (f *filer) Open(info types.SegmentInfo) (types.SegmentReader, error) {
	if info.IndexStart != 0 {
		r, err := f.Filer.Open(info)
		if err != nil {
			return nil, err
		}
		return reader{r}, nil
	}
	file, err := f.files.OpenReader(f.dir, segment.FileName(info))
	if err != nil {
		return nil, err
	}
	return &indexedReader{file: file, info: info, offsets: f.offsets[info.ID]}, nil
}

// Delete implements types.SegmentFiler. raft-wal would only log an error, and delete the file at the next start. But a
// failed unlink indicates a failing disk, so the error is fatal.
func (f *filer) Delete(base, id uint64) error {
	if err := f.Filer.Delete(base, id); err != nil {
		return f.fail(err)
	}
	return nil
}

// setFatal sets the function to call for errors that raft-wal would only log.
func (f *filer) setFatal(fatal func(error) error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.fatal = fatal
}

func (f *filer) fail(err error) error {
	f.mu.Lock()
	fatal := f.fatal
	f.mu.Unlock()
	if fatal == nil {
		return err
	}
	return fatal(err)
}

// beginRotation records that the newest log file (segment) is full. raft-wal's goroutine will now create the next file.
func (f *filer) beginRotation() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.rotating == nil {
		f.rotating = make(chan struct{})
	}
}

// rotated wakes the goroutines that wait for the next log file to be created. raft-wal still holds its lock at this
// point, so their next call sees the finished switch to that file.
func (f *filer) rotated() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.rotating != nil {
		close(f.rotating)
		f.rotating = nil
	}
}

// awaitRotation waits until a running switch to the next log file has finished, or until the given channel is closed.
func (f *filer) awaitRotation(broken <-chan struct{}) {
	f.mu.Lock()
	rotating := f.rotating
	f.mu.Unlock()
	if rotating == nil {
		return
	}
	select {
	case <-rotating:
	case <-broken:
	}
}

// writer and reader wrap raft-wal's types, so that the caller owns the buffers that GetLog returns.
type writer struct {
	types.SegmentWriter
	filer *filer
}

// Sealed implements types.SegmentWriter. raft-wal calls it after every append, to learn whether the log file is full.
// If so, Sealed records that the switch to the next file begins.
func (w writer) Sealed() (bool, uint64, error) {
	sealed, indexStart, err := w.SegmentWriter.Sealed()
	if sealed && err == nil {
		w.filer.beginRotation()
	}
	return sealed, indexStart, err
}

func (w writer) GetLog(index uint64) (*types.PooledBuffer, error) {
	return own(w.SegmentWriter.GetLog(index))
}

type reader struct{ types.SegmentReader }

func (r reader) GetLog(index uint64) (*types.PooledBuffer, error) {
	return own(r.SegmentReader.GetLog(index))
}

// own copies a record out of raft-wal's pooled buffer, so that the caller may keep the bytes. A record larger than 64
// KiB needs no copy, because raft-wal does not pool such large buffers.
func own(b *types.PooledBuffer, err error) (*types.PooledBuffer, error) {
	if err != nil || b.CloseFn == nil {
		return b, err
	}
	owned := make([]byte, len(b.Bs))
	copy(owned, b.Bs)
	_ = b.Close()
	return &types.PooledBuffer{Bs: owned}, nil
}

// indexedReader reads a log file that has no index of its own, using an index in memory. Deleting the newest entries of
// the log leaves such a file, because it ends the file early.
type indexedReader struct {
	file    types.ReadableFile
	info    types.SegmentInfo
	offsets []uint32
}

// GetLog implements types.SegmentReader.
func (r *indexedReader) GetLog(index uint64) (*types.PooledBuffer, error) {
	if index < r.info.MinIndex || index > r.info.MaxIndex || index-r.info.BaseIndex >= uint64(len(r.offsets)) {
		return nil, types.ErrNotFound
	}
	offset := int64(r.offsets[index-r.info.BaseIndex])
	head, err := readAll(r.file, offset, frameHeader)
	if err != nil {
		return nil, fmt.Errorf("read frame of index %d: %w", index, err)
	}
	f, ok := parseFrame(head)
	if !ok || f.kind != frameEntry || f.length > maxRecordBytes {
		return nil, fmt.Errorf("%w: frame of index %d at offset %d", types.ErrCorrupt, index, offset)
	}
	b, err := readAll(r.file, offset+frameHeader, int64(f.length))
	if err != nil {
		return nil, fmt.Errorf("read index %d: %w", index, err)
	}
	return &types.PooledBuffer{Bs: b}, nil
}

// Close implements io.Closer.
func (r *indexedReader) Close() error { return r.file.Close() }
