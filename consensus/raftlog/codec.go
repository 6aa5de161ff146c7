package raftlog

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
)

/*
A record is the payload of one entry frame of raft-wal. Numbers are little-endian. A record's length is a multiple of
8, so that its frame needs no padding and its last 8 bytes cannot be mistaken for a commit frame. Each record stores
its place in its batch, counted from 0. That identifies the batch even if the earlier bytes are damaged (scan.go).

Version 2 is used for a batch that was written before the earlier batches were synced (unsynced.go). Its place has
only 16 bits. The other 16 bits count the entries before the batch that may not have been synced then. All other
records have version 1.

	0      1      2      3      4      5      6      7      8
	+------+------+------+------+------+------+------+------+
	| 0xED | 0x4C | vsn  | type | length of data            |  0
	+------+------+------+------+------+------+------+------+
	| index                                                 |  8
	+------+------+------+------+------+------+------+------+
	| term                                                  | 16
	+------+------+------+------+------+------+------+------+
	| appended at, Unix nanoseconds, 0 = not set            | 24
	+------+------+------+------+------+------+------+------+
	| length of extensions      | place in its batch        | 32
	+------+------+------+------+------+------+------+------+
	| data, extensions, zeros to a multiple of 8        ... | 40
	+------+------+------+------+------+------+------+------+
	| CRC32C of all before      | 'e' 'd' 'r' 'i'           |
	+------+------+------+------+------+------+------+------+
*/
const (
	recordMagic0  = 0xED
	recordMagic1  = 0x4C
	recordHeader  = 40
	recordTrailer = 8

	recordSynced   = 1 // the two versions of the record format
	recordUnsynced = 2
	maxUnsynced    = 1<<16 - 1 // maximum of the two 16-bit counts in a version 2 record

	// codecID identifies this record format in the file headers that the library raft-wal writes.
	codecID = 0xED_10_00_01

	// maxRecordBytes is the largest record that raft-wal can read back.
	maxRecordBytes = 64 << 20
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	recordEnd  = [4]byte{'e', 'd', 'r', 'i'}
)

// codec implements wal.Codec. Decode lets the entry share memory with its input buffer, although the interface forbids
// that. It is safe because filer.go gives raft-wal only buffers that are never reused.
type codec struct {
	arena *arena // reusable buffer for encoding; if nil, each record is allocated

	// These fields describe the current batch, and are set before each batch.
	first    uint64 // index of the batch's first record
	unsynced uint64 // number of earlier entries that may not be synced yet
}

var _ wal.Codec = (*codec)(nil)

// ID implements wal.Codec.
func (c *codec) ID() uint64 { return codecID }

// Encode implements wal.Codec. raft-wal passes an empty *bytes.Buffer for each record. To avoid a copy, Encode makes
// that buffer point to the encoded bytes.
func (c *codec) Encode(l *raft.Log, w io.Writer) error {
	size := recordSize(len(l.Data), len(l.Extensions))
	if size > maxRecordBytes {
		return fmt.Errorf("encode record %d: %w: %d bytes, at most %d", l.Index, ErrTooLarge, size, maxRecordBytes)
	}
	var dst []byte
	if c.arena != nil {
		dst = c.arena.take(size)
	} else {
		dst = make([]byte, 0, size)
	}
	dst = appendRecord(dst, l, uint32(l.Index-c.first), uint32(c.unsynced))
	if buf, ok := w.(*bytes.Buffer); ok && buf.Len() == 0 {
		*buf = *bytes.NewBuffer(dst)
		return nil
	}
	_, err := w.Write(dst)
	return err
}

// Decode implements wal.Codec.
func (c *codec) Decode(b []byte, l *raft.Log) error { return decodeRecord(b, l) }

func recordSize(data, extensions int) int {
	return recordHeader + (data+extensions+7)&^7 + recordTrailer
}

// appendRecord encodes a Raft entry and appends it to dst. The record also stores the entry's number within its batch
// (place), and how many entries before the batch may not be synced yet (unsynced).
func appendRecord(dst []byte, l *raft.Log, place, unsynced uint32) []byte {
	start, version := len(dst), byte(recordSynced)
	if unsynced > 0 {
		version, place = recordUnsynced, place|unsynced<<16
	}
	dst = append(dst, recordMagic0, recordMagic1, version, byte(l.Type))
	dst = binary.LittleEndian.AppendUint32(dst, uint32(len(l.Data)))
	dst = binary.LittleEndian.AppendUint64(dst, l.Index)
	dst = binary.LittleEndian.AppendUint64(dst, l.Term)
	var at int64
	if !l.AppendedAt.IsZero() {
		at = l.AppendedAt.UnixNano()
	}
	dst = binary.LittleEndian.AppendUint64(dst, uint64(at))
	dst = binary.LittleEndian.AppendUint32(dst, uint32(len(l.Extensions)))
	dst = binary.LittleEndian.AppendUint32(dst, place)
	dst = append(dst, l.Data...)
	dst = append(dst, l.Extensions...)
	for (len(dst)-start)%8 != 0 {
		dst = append(dst, 0)
	}
	dst = binary.LittleEndian.AppendUint32(dst, crc32.Checksum(dst[start:], castagnoli))
	return append(dst, recordEnd[:]...)
}

// recordLength returns a record's total size from its header. The second result is false if b does not begin with a
// valid header.
func recordLength(b []byte) (size int, ok bool) {
	if len(b) < recordHeader || b[0] != recordMagic0 || b[1] != recordMagic1 || b[2] < recordSynced || b[2] > recordUnsynced {
		return 0, false
	}
	data := uint64(binary.LittleEndian.Uint32(b[4:]))
	extensions := uint64(binary.LittleEndian.Uint32(b[32:]))
	if data+extensions > maxRecordBytes {
		return 0, false
	}
	return recordSize(int(data), int(extensions)), true
}

// recordIndex returns the Raft index in a record's header. The caller has checked the length of b.
func recordIndex(b []byte) uint64 { return binary.LittleEndian.Uint64(b[8:]) }

// recordBatch returns the index of the first entry in the record's batch. It also returns the index of the first entry
// that may not have been synced when the batch was written.
func recordBatch(b []byte) (first, unsynced uint64) {
	place := binary.LittleEndian.Uint32(b[36:])
	if b[2] == recordSynced {
		first = recordIndex(b) - uint64(place)
		return first, first
	}
	first = recordIndex(b) - uint64(place&maxUnsynced)
	return first, first - uint64(place>>16)
}

// checkRecord verifies a record's header, length, end mark and CRC. It does not check the index.
func checkRecord(b []byte) error {
	size, ok := recordLength(b)
	if !ok || size != len(b) {
		return fmt.Errorf("%w: record has no valid header or not its length (%d bytes)", ErrCorrupt, len(b))
	}
	trailer := b[size-recordTrailer:]
	if [4]byte(trailer[4:]) != recordEnd {
		return fmt.Errorf("%w: record %d has no end mark", ErrCorrupt, recordIndex(b))
	}
	want := binary.LittleEndian.Uint32(trailer)
	if got := crc32.Checksum(b[:size-recordTrailer], castagnoli); got != want {
		return fmt.Errorf("%w: record %d has CRC %08x, its bytes have %08x", ErrCorrupt, recordIndex(b), want, got)
	}
	return nil
}

// decodeRecord verifies the record b, and decodes it into l. l.Data and l.Extensions share memory with b.
func decodeRecord(b []byte, l *raft.Log) error {
	if err := checkRecord(b); err != nil {
		return err
	}
	data := int(binary.LittleEndian.Uint32(b[4:]))
	extensions := int(binary.LittleEndian.Uint32(b[32:]))
	*l = raft.Log{
		Index: recordIndex(b),
		Term:  binary.LittleEndian.Uint64(b[16:]),
		Type:  raft.LogType(b[3]),
	}
	if at := int64(binary.LittleEndian.Uint64(b[24:])); at != 0 {
		l.AppendedAt = time.Unix(0, at)
	}
	if data > 0 {
		end := recordHeader + data
		l.Data = b[recordHeader:end:end]
	}
	if extensions > 0 {
		begin, end := recordHeader+data, recordHeader+data+extensions
		l.Extensions = b[begin:end:end]
	}
	return nil
}

// arena is the buffer for the records of one StoreLogs call. raft-wal copies the records before that call returns, so
// the next call can reuse the buffer.
type arena struct {
	buf []byte
}

// arenaKeepBytes is the largest buffer that is kept for smaller batches. A larger buffer is garbage collected.
const arenaKeepBytes = 4 << 20

// reset empties the buffer, and makes room for the given number of bytes. Slices returned by arena.take must not be
// used afterwards.
func (a *arena) reset(size int) {
	if cap(a.buf) < size || cap(a.buf) > max(size, arenaKeepBytes) {
		a.buf = make([]byte, 0, size)
	}
	a.buf = a.buf[:0]
}

// take returns an empty slice with room for the given number of bytes.
func (a *arena) take(size int) []byte {
	begin := len(a.buf)
	if cap(a.buf)-begin < size {
		return make([]byte, 0, size)
	}
	a.buf = a.buf[:begin+size]
	return a.buf[begin : begin : begin+size]
}
