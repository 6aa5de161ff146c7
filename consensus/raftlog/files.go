package raftlog

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft-wal/types"

	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/store"
)

// files is the file system that raft-wal uses. Unlike raft-wal's default, it lets tests inject faults around each
// operation. It also makes segments durable and full of zeros before their first use, and syncs only file data.
type files struct {
	seam     fault.Seam
	spare    *spare // prepares the next segment file; may be nil
	unsynced *unsynced

	mu        sync.Mutex
	tail      *segmentFile // the segment that was last opened for appends
	recovered int64        // where the data of the newest log file ended when the log was opened
}

var _ types.VFS = (*files)(nil)

// ListDir implements types.VFS.
func (fs *files) ListDir(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("list raft log: %w", err)
	}
	names := make([]string, 0, len(entries))
	for _, e := range entries {
		if !e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

// Create implements types.VFS. When it returns, the file and its name are durable, and the file has the given size and
// contains only zeros.
func (fs *files) Create(dir, name string, size uint64) (types.WritableFile, error) {
	path := filepath.Join(dir, name)
	zeroed, err := fs.spare.take(path, int64(size))
	if err != nil {
		return nil, err
	}
	if !zeroed {
		zeroed = fs.hasSmallBatches()
		if zeroed {
			err = growZeroFile(fs.seam, path, 0, int64(size))
		} else {
			err = allocateFile(fs.seam, path, int64(size))
		}
		if err != nil {
			return nil, err
		}
		if err := store.SyncDir(fs.seam, dir); err != nil {
			return nil, err
		}
	}
	return fs.openTail(path, zeroed)
}

// hasSmallBatches reports whether there is a log file already, and its recent writes were small.
func (fs *files) hasSmallBatches() bool {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	return fs.tail != nil && !fs.tail.zeroAhead.isLarge()
}

// Delete implements types.VFS. No entry can be appended meanwhile, and freeing a file's space takes milliseconds. The
// system does that when the file's last descriptor is closed, so Delete leaves one to a goroutine.
func (fs *files) Delete(dir, name string) error {
	path := filepath.Join(dir, name)
	if last, err := os.Open(path); err == nil {
		defer func() { go last.Close() }()
	}
	return store.Remove(fs.seam, path)
}

// OpenReader implements types.VFS.
func (fs *files) OpenReader(dir, name string) (types.ReadableFile, error) {
	return os.Open(filepath.Join(dir, name))
}

// OpenWriter implements types.VFS.
func (fs *files) OpenWriter(dir, name string) (types.WritableFile, error) {
	return fs.openTail(filepath.Join(dir, name), false)
}

// openTail opens the newest log file for appends. The flag says whether zeros are known to have been written to the
// whole file.
func (fs *files) openTail(path string, zeroed bool) (types.WritableFile, error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	tail := &segmentFile{File: f, seam: fs.seam, spare: fs.spare, unsynced: fs.unsynced, size: info.Size()}
	if zeroed {
		tail.zeroAhead.end = tail.size
	}
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if fs.tail == nil {
		tail.end.Store(fs.recovered)
	}
	fs.tail = tail
	return tail, nil
}

// limitTail sets the size at which the newest log file is full, after that file was reopened. The file's own size
// cannot be used, because a partly written last batch may have extended the file.
func (fs *files) limitTail(size int64) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	fs.tail.size = size
}

// tailEnd returns the offset at which the data in the newest log file ends.
func (fs *files) tailEnd() int64 {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	return fs.tail.end.Load()
}

// cachedBytes is how much of the log's end stays in the page cache while batches are large. The log is rarely read, and
// would push the journal out of the cache. Pages that were just freed are also the cheapest to use again.
const cachedBytes = 2 << 20

// segmentFile is the newest file of the Raft log, opened for appends.
type segmentFile struct {
	*os.File
	seam      fault.Seam
	spare     *spare
	unsynced  *unsynced
	size      int64        // the segment's size limit; the last batch may exceed it
	end       atomic.Int64 // end of the last batch
	dropped   int64        // the bytes before this offset have left the page cache
	zeroAhead zeroAhead
}

// WriteAt writes one batch of Raft entries to the log file.
func (f *segmentFile) WriteAt(b []byte, offset int64) (n int, err error) {
	err = f.seam.Do(fault.OpWrite, f.Name(), func() (err error) {
		if n, err = f.File.WriteAt(b, offset); err != nil {
			return err
		}
		from, to := f.zeroAhead.extend(offset, offset+int64(n), f.size)
		return zero(f.File, from, to)
	})
	if err != nil {
		return n, err
	}
	end := offset + int64(n)
	f.end.Store(end)
	switch {
	case !f.zeroAhead.isLarge():
		f.spare.follow(end)
	case end-f.dropped >= 2*cachedBytes:
		dropCache(f.File, end-cachedBytes)
		f.dropped = end - cachedBytes
	}
	return n, nil
}

// Sync makes the last batch durable, or leaves that to the background goroutine (see Log.Write). The batch that fills
// the file is always synced here, because the file is closed next.
func (f *segmentFile) Sync() error {
	if f.end.Load() <= f.size && f.unsynced.takes(f) {
		return nil
	}
	if err := f.unsynced.settle(); err != nil {
		return err
	}
	err := f.sync()
	if err == nil && f.end.Load() > f.size && f.zeroAhead.isLarge() {
		dropCache(f.File, f.end.Load())
	}
	return err
}

func (f *segmentFile) sync() error {
	err := f.seam.Do(fault.OpSync, f.Name(), func() error { return syncData(f.File) })
	if err != nil {
		return fmt.Errorf("sync %s: %w", f.Name(), err)
	}
	return nil
}

// zeroChunk holds the zeros for one write call.
var zeroChunk [256 << 10]byte

// zero writes zeros between two offsets.
func zero(f *os.File, from, to int64) error {
	for from < to {
		n, err := f.WriteAt(zeroChunk[:min(to-from, int64(len(zeroChunk)))], from)
		if err != nil {
			return err
		}
		from += int64(n)
	}
	return nil
}

// growZeroFile writes zeros to the byte range [from, to), and syncs the file. If the range starts at 0, it first
// creates or truncates the file.
func growZeroFile(seam fault.Seam, path string, from, to int64) error {
	return growFile(seam, path, from == 0, func(f *os.File) error { return zero(f, from, to) })
}

// allocateFile creates and syncs a file of the given size. The file reads as zeros, but no zeros are written.
func allocateFile(seam fault.Seam, path string, size int64) error {
	return growFile(seam, path, true, func(f *os.File) error { return allocate(f, size) })
}

func growFile(seam fault.Seam, path string, anew bool, grow func(*os.File) error) error {
	flag := os.O_WRONLY
	if anew {
		flag |= os.O_CREATE | os.O_TRUNC
	}
	err := seam.Do(fault.OpCreate, path, func() (err error) {
		f, err := os.OpenFile(path, flag, 0o600)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, f.Close()) }()
		if err := grow(f); err != nil {
			return err
		}
		return f.Sync()
	})
	if err != nil {
		return fmt.Errorf("create raft log segment %s: %w", path, err)
	}
	return nil
}

// writeZeros overwrites the file with zeros from the given offset to its end, and syncs the file.
func writeZeros(seam fault.Seam, path string, offset int64) error {
	err := seam.Do(fault.OpWrite, path, func() (err error) {
		f, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, f.Close()) }()
		stat, err := f.Stat()
		if err != nil {
			return err
		}
		return zero(f, offset, stat.Size())
	})
	if err != nil {
		return fmt.Errorf("write zeros to %s: %w", path, err)
	}
	return syncFile(seam, path)
}

// overwrite writes b into the file at the given offset, and syncs the file.
func overwrite(seam fault.Seam, path string, b []byte, offset int64) error {
	err := seam.Do(fault.OpWrite, path, func() (err error) {
		f, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, f.Close()) }()
		_, err = f.WriteAt(b, offset)
		return err
	})
	if err != nil {
		return fmt.Errorf("write to %s: %w", path, err)
	}
	return syncFile(seam, path)
}

// syncFile makes all of the file's bytes durable, whoever wrote them.
func syncFile(seam fault.Seam, path string) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return fmt.Errorf("sync raft log: %w", err)
	}
	defer f.Close()
	if err := seam.Do(fault.OpSync, path, func() error { return syncData(f) }); err != nil {
		return fmt.Errorf("sync %s: %w", path, err)
	}
	return nil
}

// makeDir creates dir if it does not exist. Its parent must exist.
func makeDir(seam fault.Seam, dir string) error {
	err := seam.Do(fault.OpCreate, dir, func() error { return os.Mkdir(dir, 0o700) })
	if errors.Is(err, os.ErrExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("create raft log directory: %w", err)
	}
	return store.SyncDir(seam, filepath.Dir(dir))
}

// readAll reads exactly n bytes at the given offset.
func readAll(r io.ReaderAt, offset, n int64) ([]byte, error) {
	b := make([]byte, n)
	got, err := r.ReadAt(b, offset)
	if int64(got) == n {
		return b, nil
	}
	return nil, err
}
