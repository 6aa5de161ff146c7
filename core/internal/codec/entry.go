package codec

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/event"
)

const (
	entryVersion     = 1
	entryHeaderBytes = 41
	entryCountOffset = 37
)

// EntryHeader is the header that the leader writes into each Raft entry. It carries the time, because nodes must not
// read their own clocks while they apply an entry.
type EntryHeader struct {
	Feature uint32      // feature level of the entry's commands
	Epoch   event.Epoch // the leader's epoch
	Now     int64       // the leader's time in nanoseconds since 1970
	Stamp   int64       // max(the previous entry's stamp, Now)
}

// Entry is a decoded entry of the Raft log: a header and a batch of commits. The stored layout is:
//
//	offset  bytes
//	     0      1  version, 1
//	     1      4  feature level
//	     5     16  epoch
//	    21      8  now
//	    29      8  stamp
//	    37      4  number of commits
//	    41         that many of: uvarint length, bytes of edri.v1.Commit
//
// Integers are big-endian. Nothing follows the last commit.
type Entry struct {
	EntryHeader
	commits int
	rest    []byte
}

// EncodeEntry returns the entry that holds the commits, in their order.
func EncodeEntry(h EntryHeader, commits [][]byte) []byte {
	size := entryHeaderBytes
	for _, c := range commits {
		size += binary.MaxVarintLen32 + len(c)
	}
	b := AppendEntryHeader(make([]byte, 0, size), h, len(commits))
	for _, c := range commits {
		b = AppendCommit(b, c)
	}
	return b
}

// AppendEntryHeader appends the header of an entry of n commits, which the
// caller appends with AppendCommit.
func AppendEntryHeader(dst []byte, h EntryHeader, n int) []byte {
	dst = append(dst, entryVersion)
	dst = binary.BigEndian.AppendUint32(dst, h.Feature)
	dst = append(dst, h.Epoch[:]...)
	dst = binary.BigEndian.AppendUint64(dst, uint64(h.Now))
	dst = binary.BigEndian.AppendUint64(dst, uint64(h.Stamp))
	return binary.BigEndian.AppendUint32(dst, uint32(n))
}

// AppendCommit appends one encoded commit, with its length, to the Raft entry in dst. The commit must have its
// core.Seal.
func AppendCommit(dst, commit []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(commit)))
	return append(dst, commit...)
}

// DecodeEntry decodes an entry of the Raft log. The commits of the result point into b, and are not copies. DecodeEntry
// checks all lengths first, so that no part of a truncated entry is executed. Errors wrap ErrUndecodable.
func DecodeEntry(b []byte) (Entry, error) {
	if len(b) < entryHeaderBytes {
		return Entry{}, fmt.Errorf("%w: %d bytes are less than a header", ErrUndecodable, len(b))
	}
	if b[0] != entryVersion {
		return Entry{}, fmt.Errorf("%w: version %d", ErrUndecodable, b[0])
	}
	e := Entry{
		EntryHeader: EntryHeader{
			Feature: binary.BigEndian.Uint32(b[1:]),
			Epoch:   event.Epoch(b[5:21]),
			Now:     int64(binary.BigEndian.Uint64(b[21:])),
			Stamp:   int64(binary.BigEndian.Uint64(b[29:])),
		},
		commits: int(binary.BigEndian.Uint32(b[entryCountOffset:])),
		rest:    b[entryHeaderBytes:],
	}
	walk := e
	for range e.commits {
		if _, ok := walk.Next(); !ok {
			return Entry{}, fmt.Errorf("%w: a commit is cut off", ErrUndecodable)
		}
	}
	if len(walk.rest) != 0 {
		return Entry{}, fmt.Errorf("%w: %d bytes after the last of %d commits", ErrUndecodable, len(walk.rest), e.commits)
	}
	return e, nil
}

// Len returns the number of commits.
func (e Entry) Len() int { return e.commits }

// Commits returns the encoded commits. They share memory with the entry, and are not copies.
func (e Entry) Commits() [][]byte {
	list := make([][]byte, 0, min(e.commits, len(e.rest)))
	for range e.commits {
		c, _ := e.Next()
		list = append(list, c)
	}
	return list
}

// Next takes the next commit off the entry.
func (e *Entry) Next() (c []byte, ok bool) {
	c, e.rest, ok = CutCommit(e.rest)
	return c, ok
}

// CutCommit splits the first commit off a sequence of commits that AppendCommit wrote. The boolean result is false if
// the input does not begin with a whole commit.
func CutCommit(b []byte) (commit, rest []byte, ok bool) {
	size, n := binary.Uvarint(b)
	if n <= 0 || size > uint64(len(b)-n) {
		return nil, b, false
	}
	end := n + int(size)
	return b[n:end:end], b[end:], true
}
