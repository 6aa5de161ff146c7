package raftlog

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/store"
)

// recovery checks and repairs a log directory before raft-wal opens it. It must leave nothing for raft-wal to repair,
// because raft-wal silently truncates data that it cannot read.
type recovery struct {
	dir     string
	seam    fault.Seam
	logger  *slog.Logger
	meta    *metaStore
	size    uint32 // size of new segments
	offsets map[uint64][]uint32
	sizes   *sizes
	tailEnd int64 // offset at which the data in the newest log file ends
}

// run checks the whole log. It repairs only operations that a crash interrupted before they were acknowledged.
func (r *recovery) run(found bool) error {
	// A segment's directory entry may not be durable, even if the segment has entries. raft-wal syncs the directory
	// only once, through the file descriptor that created the file.
	if err := store.SyncDir(r.seam, r.dir); err != nil {
		return err
	}
	if err := r.checkNames(found); err != nil {
		return err
	}
	segments := r.meta.state.State.Segments
	for i, info := range segments {
		path := filepath.Join(r.dir, segment.FileName(info))
		if info.Codec != codecID {
			return corruptf(r.meta.path, 0, "segment %d has codec %#x", info.ID, info.Codec)
		}
		tail := i == len(segments)-1
		if info.SealTime.IsZero() != tail {
			return corruptf(r.meta.path, 0, "segment %d: only the last one is open for appends", info.ID)
		}
		if !tail && info.MaxIndex+1 != segments[i+1].BaseIndex {
			return corruptf(r.meta.path, 0, "segment %d ends at index %d, the next begins at %d",
				info.ID, info.MaxIndex, segments[i+1].BaseIndex)
		}
		check := r.checkSealed
		if tail {
			check = r.checkTail
		}
		if err := check(path, info); err != nil {
			return err
		}
	}
	if r.meta.state.Clean != nil {
		return r.meta.update(func(s *metaState) { s.Clean = nil })
	}
	return nil
}

// checkNames removes temporary files, and rejects segment files that this log cannot have created. It leaves old
// segments that are no longer listed, because raft-wal deletes them.
func (r *recovery) checkNames(found bool) error {
	entries, err := os.ReadDir(r.dir)
	if err != nil {
		return fmt.Errorf("list raft log: %w", err)
	}
	for _, e := range entries {
		name := e.Name()
		path := filepath.Join(r.dir, name)
		if filepath.Ext(name) == store.TempPath("") {
			if err := store.Remove(r.seam, path); err != nil {
				return err
			}
			continue
		}
		if err := r.meta.checkName(path, found); err != nil {
			return err
		}
	}
	return nil
}

// checkName rejects a segment file that this log cannot have created. The flag is true if the meta file exists.
func (m *metaStore) checkName(path string, found bool) error {
	name := filepath.Base(path)
	if !strings.HasSuffix(name, ".wal") {
		return nil
	}
	if !found {
		return corruptf(m.path, 0, "meta file is missing, though segment %s is there", name)
	}
	var info types.SegmentInfo
	_, err := fmt.Sscanf(name, "%020d-%016x.wal", &info.BaseIndex, &info.ID)
	if err != nil || segment.FileName(info) != name || info.ID >= m.state.State.NextSegmentID {
		return corruptf(path, 0, "no segment of this log has this name")
	}
	return nil
}

// checkSealed checks a finished log file for corruption.
func (r *recovery) checkSealed(path string, info types.SegmentInfo) error {
	return mapSegment(path, info, func(b []byte) error {
		s, err := scanSegment(path, b, info)
		if err != nil {
			return err
		}
		if err := checkSealedEnd(path, info, &s); err != nil {
			return err
		}
		if info.IndexStart == 0 {
			r.offsets[info.ID] = s.offsets[:info.MaxIndex-info.BaseIndex+1]
		}
		r.count(b, info, s.offsets, info.MaxIndex)
		return nil
	})
}

// checkSealedEnd checks that the scan of a finished log file has ended where the list says.
func checkSealedEnd(path string, info types.SegmentInfo, s *scan) error {
	if s.rest {
		return corruptf(path, s.end, "sealed segment has a bad batch")
	}
	if s.last(info) < info.MaxIndex || s.indexStart != info.IndexStart {
		return corruptf(path, s.end, "sealed segment ends at index %d (index frame at %d), the list says %d (%d)",
			s.last(info), s.indexStart, info.MaxIndex, info.IndexStart)
	}
	return nil
}

// checkTail checks the newest log file. It cleans up after a crash that interrupted the file's creation, its last
// write, or the switch to the next file.
func (r *recovery) checkTail(path string, info types.SegmentInfo) error {
	if !r.meta.state.isCreated(info.ID) {
		// This log file has no entries, so it is safe to remove. raft-wal will create it again.
		return store.Remove(r.seam, path)
	}
	var s scan
	err := mapSegment(path, info, func(b []byte) error {
		var err error
		if s, err = scanSegment(path, b, info); err != nil {
			return err
		}
		if clean := r.meta.state.Clean; clean != nil && (clean.Segment != info.ID || clean.End != s.end || s.rest) {
			return corruptf(path, s.end, "log was closed with segment %d ending at %d", clean.Segment, clean.End)
		}
		if s.rest {
			if err := checkTornTail(path, b, info, &s); err != nil {
				return err
			}
		}
		r.count(b, info, s.offsets, s.last(info))
		if r.meta.state.Clean == nil {
			return r.writeAgain(path, b, info, &s)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if s.rest {
		r.logger.Warn("raft log ends in a torn batch, which is dropped",
			slog.String("file", path), slog.Int64("offset", s.end), slog.Uint64("last_index", s.last(info)))
		if err := writeZeros(r.seam, path, s.end); err != nil {
			return err
		}
	}
	r.tailEnd = s.end
	if s.indexStart == 0 {
		return nil
	}
	return r.finishRotation(info, &s)
}

// writeAgain rewrites and syncs the last entries of the newest log file. The process may have been killed before their
// sync, or the sync may have failed. After a failed sync the page cache has data that the disk lacks, and another sync
// alone would succeed without writing it. The last batch records which entries may be affected.
func (r *recovery) writeAgain(path string, b []byte, info types.SegmentInfo, s *scan) error {
	if len(s.offsets) == 0 {
		return nil
	}
	begin := int64(0) // by default, rewrite the file's header too
	_, unsynced := recordBatch(b[int64(s.offsets[len(s.offsets)-1])+frameHeader:])
	if unsynced > info.BaseIndex {
		begin = int64(s.offsets[unsynced-info.BaseIndex])
	}
	return overwrite(r.seam, path, slices.Clone(b[begin:s.end]), begin)
}

// finishRotation completes an interrupted switch to the next log file. It records that the newest file is full, and
// lists the next file. raft-wal does not detect this situation, and would refuse every append.
func (r *recovery) finishRotation(info types.SegmentInfo, s *scan) error {
	r.tailEnd = 0
	return r.meta.update(func(m *metaState) {
		state := m.State
		state.Segments = slices.Clone(state.Segments)
		full := &state.Segments[len(state.Segments)-1]
		full.SealTime, full.MaxIndex, full.IndexStart = time.Now(), s.last(info), s.indexStart
		next := s.last(info) + 1
		state.Segments = append(state.Segments, types.SegmentInfo{
			ID: state.NextSegmentID, BaseIndex: next, MinIndex: next,
			SizeLimit: r.size, Codec: codecID, CreateTime: time.Now(),
		})
		state.NextSegmentID++
		m.State, m.Clean = state, nil
	})
}

// count adds the sizes of one log file's entries to r.sizes, for the index range [info.MinIndex, last].
func (r *recovery) count(b []byte, info types.SegmentInfo, offsets []uint32, last uint64) {
	for i, offset := range offsets {
		index := info.BaseIndex + uint64(i)
		if index < info.MinIndex || index > last {
			continue
		}
		f, _ := parseFrame(b[offset:])
		r.sizes.add(index, int64(f.length)+frameHeader)
	}
}

// mapSegment maps a segment file into memory and calls f with its bytes, which are valid only during the call. A file
// that is smaller than its initial size is corrupt.
func mapSegment(path string, info types.SegmentInfo, f func([]byte) error) (err error) {
	file, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return corruptf(path, 0, "segment is missing")
	}
	if err != nil {
		return fmt.Errorf("open segment: %w", err)
	}
	defer file.Close()
	stat, err := file.Stat()
	if err != nil {
		return fmt.Errorf("stat segment: %w", err)
	}
	if stat.Size() < int64(info.SizeLimit) || stat.Size() < fileHeader {
		return corruptf(path, stat.Size(), "segment is cut short, it was created with %d bytes", info.SizeLimit)
	}
	b, err := syscall.Mmap(int(file.Fd()), 0, int(stat.Size()), syscall.PROT_READ, syscall.MAP_SHARED)
	if err != nil {
		return fmt.Errorf("map segment %s: %w", path, err)
	}
	// An I/O error in a mapped file causes a memory fault. Turn that fault into an error.
	old := debug.SetPanicOnFault(true)
	defer func() {
		debug.SetPanicOnFault(old)
		if p := recover(); p != nil {
			err = fmt.Errorf("read segment %s: %w: %v", path, store.ErrIO, p)
		}
		if unmapErr := syscall.Munmap(b); err == nil && unmapErr != nil {
			err = fmt.Errorf("unmap segment %s: %w", path, unmapErr)
		}
	}()
	return f(b)
}
