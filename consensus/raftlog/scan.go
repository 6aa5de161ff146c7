package raftlog

import (
	"hash/crc32"

	"github.com/hashicorp/raft-wal/types"
)

// scan is the result of one pass over a segment file.
type scan struct {
	offsets    []uint32 // frame offset of each entry in a complete batch, starting at the base index
	end        int64    // offset at which the last complete batch ends; 0 if there is none
	indexStart uint64   // offset of the data of the file's index; 0 if the file has no index
	rest       bool     // true if non-zero bytes follow the last whole batch
}

// last returns the Raft index of the last entry that the scan found, or 0 if it found none.
func (s *scan) last(info types.SegmentInfo) uint64 {
	if len(s.offsets) == 0 {
		return 0
	}
	return info.BaseIndex + uint64(len(s.offsets)) - 1
}

// scanSegment reads the complete batches of the segment file b, and checks their CRCs and their records' indexes. It
// stops at the first invalid or incomplete batch. checkTornTail decides whether the rest is an interrupted write or
// corruption.
func scanSegment(path string, b []byte, info types.SegmentInfo) (scan, error) {
	return scanFrom(path, b, info, scan{})
}

// scanFrom continues a scan at s.end, where a batch must begin.
func scanFrom(path string, b []byte, info types.SegmentInfo, s scan) (scan, error) {
	var (
		start   = s.end // offset of the current batch
		pos     = max(s.end, int64(fileHeader))
		entries []uint32
		index   uint64
	)
	for pos < int64(len(b)) {
		f, ok := parseFrame(b[pos:])
		if !ok || f.kind == frameNone || f.end(pos) > int64(len(b)) {
			break
		}
		switch f.kind {
		case frameEntry:
			entries = append(entries, uint32(pos))
		case frameIndex:
			index = uint64(pos) + frameHeader
		case frameCommit:
			if crc32.Checksum(b[start:pos], castagnoli) != f.crc {
				s.rest = true
				return s, nil
			}
			if start == 0 && !validHeader(b, info) {
				return s, corruptf(path, 0, "file header is not that of segment %d", info.ID)
			}
			for _, offset := range entries {
				if err := s.admit(path, b, info, offset); err != nil {
					return s, err
				}
			}
			s.end, s.indexStart = f.end(pos), index
			start, entries = s.end, entries[:0]
		}
		pos = f.end(pos)
	}
	s.rest = !allZero(b[s.end:])
	return s, nil
}

// admit checks an entry's header and Raft index, and adds its offset to s.offsets. The caller has verified the CRC of
// the entry's batch.
func (s *scan) admit(path string, b []byte, info types.SegmentInfo, offset uint32) error {
	f, _ := parseFrame(b[offset:])
	record := b[int64(offset)+frameHeader:][:f.length]
	want := info.BaseIndex + uint64(len(s.offsets))
	if size, ok := recordLength(record); !ok || size != len(record) {
		return corruptf(path, int64(offset), "entry is no record of this program")
	}
	if got := recordIndex(record); got != want {
		return corruptf(path, int64(offset), "record has index %d, expected %d", got, want)
	}
	s.offsets = append(s.offsets, offset)
	return nil
}
