package raftlog

import (
	"hash/crc32"

	"github.com/hashicorp/raft-wal/types"
)

// checkTornTail classifies the bytes after the last complete batch of the newest log file. It returns nil for a torn
// write: batches that were being written when the machine stopped. It returns ErrCorrupt for anything else.
//
// A batch is written once, over zeros. So a torn batch has some 64-byte lines (see lineBytes) that are still zero. Any
// later batches were written before it was synced, and their records say so. The bytes are therefore corrupt, not torn,
// if
//
//   - a header is neither complete nor missing, or the frame's and the record's headers disagree;
//   - a record, or the batch, fails its CRC though none of its lines is missing;
//   - a record of a later batch says that the incomplete batch had already been synced.
//
// One kind of corruption looks like a torn write: a flipped bit in a record whose data has 64 zero bytes, if no later
// batch says that the record was synced. After a clean shutdown even that is detected, because the meta file then
// records where the tail ends.
func checkTornTail(path string, b []byte, info types.SegmentInfo, s *scan) error {
	torn := info.BaseIndex + uint64(len(s.offsets))
	j := tornTailCheck{path: path, b: b, base: info.BaseIndex, torn: torn, next: torn}
	if s.end == 0 && !validHeader(b, info) && !j.hole(0, fileHeader) {
		return j.corrupt(0, "file header is not that of segment %d", info.ID)
	}
	for begin, more := s.end, true; more; {
		var err error
		if begin, more, err = j.batch(begin); err != nil {
			return err
		}
	}
	return nil
}

// tornTailCheck holds the state of checkTornTail, which distinguishes an interrupted write from corruption.
type tornTailCheck struct {
	path string
	b    []byte
	base uint64 // index of the segment's first entry
	torn uint64 // index of the first entry that is lost
	next uint64 // index of the next entry

	// These fields describe the batch that is being checked.
	begin  int64  // offset of the batch; before its write, the rest of the file had only zeros
	first  uint64 // index of the batch's first entry
	broken bool   // true if a part of the batch was never written
}

func (j *tornTailCheck) corrupt(pos int64, format string, args ...any) error {
	return corruptf(j.path, pos, format, args...)
}

// hole reports whether a block of lineBytes that overlaps the byte range [lo, hi) was never written.
func (j *tornTailCheck) hole(lo, hi int64) bool { return hasHole(j.b, j.begin, lo, hi) }

// batch checks the batch of entries at the given offset, and returns the offset after it. It also reports whether
// another batch follows.
func (j *tornTailCheck) batch(begin int64) (end int64, more bool, err error) {
	j.begin, j.first, j.broken = begin, j.next, false
	pos := max(begin, fileHeader)
	for pos < int64(len(j.b)) {
		f, ok := parseFrame(j.b[pos:])
		if !ok {
			return 0, false, j.corrupt(pos, "frame header is damaged")
		}
		done := false
		switch f.kind {
		case frameNone:
			return 0, false, j.gap(pos)
		case frameEntry:
			done, err = j.entry(pos, f)
		case frameIndex:
			done, err = j.index(pos, f)
		case frameCommit:
			end = f.end(pos)
			return end, !allZero(j.b[end:]), j.commit(pos, f)
		}
		if done || err != nil {
			return 0, false, err
		}
		pos = f.end(pos)
	}
	return 0, false, nil
}

// entry checks one stored Raft entry for corruption that an interrupted write cannot explain. It returns true if the
// rest of the file needs no check.
func (j *tornTailCheck) entry(pos int64, f frame) (done bool, err error) {
	head, end := pos+frameHeader, f.end(pos)
	if f.length%8 != 0 || f.length < recordHeader+recordTrailer || f.length > maxRecordBytes {
		return true, j.corrupt(pos, "entry frame of %d bytes", f.length)
	}
	if head+recordHeader > int64(len(j.b)) {
		return true, nil // the crash happened before the file grew to hold this entry
	}
	size, ok := recordLength(j.b[head:])
	switch {
	case !ok && !j.hole(head, head+frameHeader): // the record's first 8 bytes cannot be partly written
		return true, j.corrupt(pos, "record header is damaged")
	case !ok || size != int(f.length):
		if !j.hole(head, head+recordHeader) {
			return true, j.corrupt(pos, "frame says %d bytes, its record %d", f.length, size)
		}
		return true, j.gap((pos + lineBytes) &^ (lineBytes - 1))
	case end > int64(len(j.b)):
		return true, nil
	}
	record := j.b[head:end]
	if err := checkRecord(record); err != nil {
		if !j.hole(head, end) {
			return true, j.corrupt(pos, "%v", err)
		}
		j.broken = true
	} else if first, _ := recordBatch(record); recordIndex(record) != j.next || first != j.first {
		return true, j.corrupt(pos, "record %d of the batch that begins at %d, expected %d of %d",
			recordIndex(record), first, j.next, j.first)
	}
	if !j.hole(head, head+recordHeader) && !j.writtenBeforeSync(record) {
		return true, j.corrupt(pos, "the batch of entry %d is not whole, though it was synced before that of entry %d was written", j.torn, j.first)
	}
	j.next++
	return false, nil
}

// writtenBeforeSync examines a record that follows an incomplete entry. It reports whether the record may have been
// written before that entry was synced. If the entry was already synced, a crash cannot have damaged it, so the file is
// corrupt.
func (j *tornTailCheck) writtenBeforeSync(record []byte) bool {
	_, unsynced := recordBatch(record)
	return unsynced <= j.torn
}

// index checks the frame that lists the entries' offsets at the end of a full log file.
func (j *tornTailCheck) index(pos int64, f frame) (done bool, err error) {
	if uint64(f.length) != 4*(j.next-j.base) {
		return true, j.corrupt(pos, "index frame has %d bytes for %d entries", f.length, j.next-j.base)
	}
	if f.end(pos) > int64(len(j.b)) {
		return true, nil
	}
	j.broken = j.broken || j.hole(pos+frameHeader, f.end(pos))
	return false, nil
}

// commit checks the CRC at the end of a batch, unless the batch is known to be only partly written.
func (j *tornTailCheck) commit(pos int64, f frame) error {
	if !j.broken && crc32.Checksum(j.b[j.begin:pos], castagnoli) != f.crc {
		return j.corrupt(j.begin, "batch of %d bytes has not its CRC", pos-j.begin)
	}
	return nil
}

// gap checks whether an interrupted write explains the zeros that were found at pos instead of a header.
//
// The zeros must reach the end of their block of lineBytes. Any complete record after them must have been written
// before the first lost entry was synced.
func (j *tornTailCheck) gap(pos int64) error {
	edge := min((pos+lineBytes)&^(lineBytes-1), int64(len(j.b)))
	if pos < edge && !allZero(j.b[pos:edge]) {
		return j.corrupt(pos, "frame header is missing")
	}
	for at := edge; at+frameHeader < int64(len(j.b)); at += frameHeader {
		f, ok := parseFrame(j.b[at:])
		if !ok || f.kind != frameEntry || f.end(at) > int64(len(j.b)) {
			continue
		}
		record := j.b[at+frameHeader : at+frameHeader+int64(f.length)]
		if checkRecord(record) == nil && !j.writtenBeforeSync(record) {
			return j.corrupt(j.begin, "batch is incomplete, and another one follows it at offset %d", at)
		}
	}
	return nil
}
