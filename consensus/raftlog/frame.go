package raftlog

import (
	"bytes"
	"encoding/binary"

	"github.com/hashicorp/raft-wal/types"
)

/*
These are the parts of raft-wal's segment format that this package reads. Numbers are little-endian.

	file    = header (32 bytes), batch, batch, …, zeros
	header  = magic u32, zero u24, version u8, base index u64, segment id u64, codec u64
	batch   = entry frame × n, [index frame, in the last batch of a full segment], commit frame
	frame   = kind u8, zero u24, length or CRC u32, payload, zeros to a multiple of 8

A commit frame has no payload. Its CRC32C covers all bytes since the previous commit frame, or since the start of the
file. A batch is written in one call. It is synced before the next batch is written, except on a leader (unsynced.go).
*/
const (
	fileHeader  = 32
	frameHeader = 8

	// lineBytes is the size of a CPU cache line. After a power loss, each block of this size is either fully written or
	// not written at all.
	//
	// A disk's sectors are larger. But the disk reads a sector from memory one cache line at a time, while the next
	// batch may be changing that memory (unsynced.go).
	lineBytes = 64

	walMagic = 0x58eb6b0d

	frameNone   = 0
	frameEntry  = 1
	frameIndex  = 2
	frameCommit = 3
)

type frame struct {
	kind   byte
	length uint32 // payload size; 0 for a commit frame
	crc    uint32 // set only for a commit frame
}

// parseFrame reads a frame header. The second result is false if the header is invalid. A header of zeros has the kind
// frameNone.
func parseFrame(b []byte) (f frame, ok bool) {
	if len(b) < frameHeader || b[1] != 0 || b[2] != 0 || b[3] != 0 {
		return frame{}, false
	}
	value := binary.LittleEndian.Uint32(b[4:])
	switch f.kind = b[0]; f.kind {
	case frameNone:
		return f, value == 0
	case frameEntry, frameIndex:
		f.length = value
	case frameCommit:
		f.crc = value
	default:
		return frame{}, false
	}
	return f, true
}

// end returns the file offset at which the frame ends, given the offset at which it begins.
func (f frame) end(pos int64) int64 {
	return pos + frameHeader + (int64(f.length)+7)&^7
}

// validHeader reports whether b begins with the file header of the segment.
func validHeader(b []byte, info types.SegmentInfo) bool {
	return len(b) >= fileHeader &&
		binary.LittleEndian.Uint64(b) == walMagic &&
		binary.LittleEndian.Uint64(b[8:]) == info.BaseIndex &&
		binary.LittleEndian.Uint64(b[16:]) == info.ID &&
		binary.LittleEndian.Uint64(b[24:]) == info.Codec
}

// allZero reports whether b holds zeros only.
func allZero(b []byte) bool {
	for len(b) > len(zeroChunk) {
		if !bytes.Equal(b[:len(zeroChunk)], zeroChunk[:]) {
			return false
		}
		b = b[len(zeroChunk):]
	}
	return bytes.Equal(b, zeroChunk[:len(b)])
}

// hasHole reports whether a part of b[lo:hi] was never written. It looks for a block of lineBytes that overlaps the
// range and has only zeros. It ignores the bytes before the start of the batch (begin), because they belong to another
// batch.
func hasHole(b []byte, begin, lo, hi int64) bool {
	for line := lo &^ (lineBytes - 1); line < hi; line += lineBytes {
		from, to := max(line, begin), min(line+lineBytes, int64(len(b)))
		if from >= to || allZero(b[from:to]) {
			return true
		}
	}
	return false
}
