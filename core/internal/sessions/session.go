package sessions

import (
	"encoding/binary"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
)

const (
	// A client session keeps the results of its last commits up to these limits, so that a retry gets the same answer.
	MaxKeptResults = 256
	MaxKeptBytes   = 64 << 10
	// MaxSessions limits the ordinary client sessions, which expire when idle. MaxProducers limits the named sessions
	// (producers), which stay until a person deletes them. Each session takes about 200 bytes of memory, plus up to 64
	// KiB of results.
	MaxSessions  = 100_000
	MaxProducers = 100_000
)

// Session is the replicated state of one client: the sequence number of its last executed commit, and the results that
// it may need for retries.
//
// kept[head:] holds the results, oldest first. The stored layout of each is: the first sequence number, the last
// sequence number and the length as uvarints, then the result's bytes. The session's row ends with the same bytes.
type Session struct {
	id       uint64
	producer string // the name of a named session; empty for an ordinary session, which expires
	owner    string // principal that opened the session; if empty, everyone may use it
	last     uint64 // sequence number of the last executed commit
	used     int64  // stamp of the last entry with a commit of this session
	kept     []byte
	head     int
	results  int

	dirty  bool // the session has changed, and is listed in Table.dirty
	closed bool
}

// serves reports whether a principal may use the session. Session ids can be guessed. Without this check, another
// caller could use up the session's sequence numbers, and the owner would believe that its own commits were executed.
//
// A named session (a producer) has no owner. Instead, the receiving node checks the caller's permission to produce
// under that name.
//
// Everyone may use an anonymous caller's session, because everyone can call without a credential. The same applies to
// sessions from before feature level 3.
func (s *Session) serves(principal []byte) bool {
	return s.owner == "" || s.owner == string(principal)
}

// keptResult is the result of one commit, which a client session keeps to answer a retry.
type keptResult struct {
	first, sequence uint64
	bytes           []byte
}

// nextKept decodes the first stored commit result in b, and returns the remaining bytes.
func nextKept(b []byte) (r keptResult, rest []byte, ok bool) {
	var n int
	var size uint64
	for _, v := range []*uint64{&r.first, &r.sequence, &size} {
		if *v, n = binary.Uvarint(b); n <= 0 {
			return keptResult{}, nil, false
		}
		b = b[n:]
	}
	if size > uint64(len(b)) {
		return keptResult{}, nil, false
	}
	r.bytes = b[:size:size]
	return r, b[size:], true
}

// keep stores the result of the commit with the given range of sequence numbers. It drops the oldest results beyond
// MaxKeptResults and MaxKeptBytes. It keeps the newest result whatever its size, so that a client that sends one commit
// at a time can always retry.
func (s *Session) keep(first, sequence uint64, result []byte) {
	if s.head > 4096 && s.head > len(s.kept)/2 {
		s.kept = s.kept[:copy(s.kept, s.kept[s.head:])]
		s.head = 0
	}
	s.kept = binary.AppendUvarint(s.kept, first)
	s.kept = binary.AppendUvarint(s.kept, sequence)
	s.kept = binary.AppendUvarint(s.kept, uint64(len(result)))
	s.kept = append(s.kept, result...)
	s.results++
	for s.results > MaxKeptResults || s.results > 1 && len(s.kept)-s.head > MaxKeptBytes {
		s.dropOldest()
	}
}

// maxIdleKeptBytes is the largest empty result buffer that a session keeps for reuse.
const maxIdleKeptBytes = 4 << 10

func (s *Session) dropOldest() {
	_, rest, _ := nextKept(s.kept[s.head:])
	s.head = len(s.kept) - len(rest)
	s.results--
	if s.results == 0 {
		s.kept, s.head = s.kept[:0], 0
		if cap(s.kept) > maxIdleKeptBytes {
			s.kept = nil
		}
	}
}

// dropIf removes the stored commit results for which the drop callback returns true, and reports whether
// there were any.
func (s *Session) dropIf(drop func(result []byte) bool) bool {
	kept, before := s.kept[:0], s.results
	for b := s.kept[s.head:]; len(b) > 0; {
		r, rest, _ := nextKept(b)
		if drop(r.bytes) {
			s.results--
		} else {
			kept = append(kept, b[:len(b)-len(rest)]...)
		}
		b = rest
	}
	s.kept, s.head = kept, 0
	return s.results < before
}

// acknowledge removes the stored results that the client has received, up to and including the given sequence number.
func (s *Session) acknowledge(through uint64) {
	for s.results > 0 {
		r, _, _ := nextKept(s.kept[s.head:])
		if r.sequence > through {
			return
		}
		s.dropOldest()
	}
}

// covering returns the stored result of the commit that used the given sequence number.
func (s *Session) covering(sequence uint64) (keptResult, bool) {
	for b := s.kept[s.head:]; len(b) > 0; {
		r, rest, ok := nextKept(b)
		if !ok || r.first > sequence {
			break
		}
		if sequence <= r.sequence {
			return r, true
		}
		b = rest
	}
	return keptResult{}, false
}

// lastSucceeded reports whether the stored result of the session's last commit is a success. So is the answer to a
// repeated idempotency key, which has the position of the first commit.
func (s *Session) lastSucceeded() bool {
	r, ok := s.covering(s.last)
	failure, err := codec.DecodeResultError(r.bytes)
	return ok && err == nil && (failure == nil || failure.Code == event.CodeExists && failure.Position != 0)
}

// IsProducer reports whether the session has a name.
func (s *Session) IsProducer() bool { return s.producer != "" }

// Executed uses up the sequence numbers of a commit, and stores its result.
func (s *Session) Executed(m *codec.Commit, result []byte) {
	s.last = m.Sequence
	s.keep(m.First, m.Sequence, result)
}
