package proposer

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sync"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
)

// Forwarded tracks a batch of commits from another node. It replies once each commit is proposed or refused.
type Forwarded struct {
	mu       sync.Mutex
	left     int
	refusals []Refusal
	reply    func([]byte)
}

// Refusal says why the leader did not propose one forwarded commit.
type Refusal struct {
	Index int
	Err   *event.Error
}

var _ Origin = (*Forwarded)(nil)

// NewForwarded returns the origin of some forwarded commits. It calls reply once all are settled or refused.
func NewForwarded(commits int, reply func([]byte)) *Forwarded {
	return &Forwarded{left: commits, reply: reply}
}

// Settled implements Origin.
func (f *Forwarded) Settled(int) { f.count(nil) }

// Refused implements Origin.
func (f *Forwarded) Refused(i int, err *event.Error) { f.count(&Refusal{i, err}) }

func (f *Forwarded) count(r *Refusal) {
	f.mu.Lock()
	if r != nil {
		f.refusals = append(f.refusals, *r)
	}
	f.left--
	last := f.left == 0
	f.mu.Unlock()
	if last {
		f.reply(appendRefusals([]byte{peercall.ReplyOK}, f.refusals))
	}
}

// AppendCommits encodes commits to be forwarded to the leader.
func AppendCommits(dst []byte, items []Queued) []byte {
	size := 0
	for _, q := range items {
		size += binary.MaxVarintLen32 + len(q.Commit)
	}
	dst = slices.Grow(dst, size)
	for _, q := range items {
		dst = core.AppendCommit(dst, q.Commit)
	}
	return dst
}

// ParseCommits decodes the output of AppendCommits.
func ParseCommits(b []byte) ([][]byte, error) {
	var commits [][]byte
	for len(b) > 0 {
		c, rest, ok := core.CutCommit(b)
		if !ok {
			return nil, fmt.Errorf("forwarded commit %d is cut off", len(commits))
		}
		commits, b = append(commits, c), rest
	}
	return commits, nil
}

func appendRefusals(dst []byte, refusals []Refusal) []byte {
	for _, r := range refusals {
		dst = binary.AppendUvarint(dst, uint64(r.Index))
		dst = core.AppendCommit(dst, errorwire.Append(nil, r.Err))
	}
	return dst
}

// ParseRefusals decodes the leader's reply to n forwarded commits. It returns the index and the error of each commit
// that the leader refused.
func ParseRefusals(b []byte, n int) ([]Refusal, error) {
	if len(b) == 0 {
		return nil, peercall.ErrBadReply
	}
	if b[0] == peercall.ReplyError {
		whole, err := errorwire.Decode(b[1:])
		if err != nil {
			return nil, fmt.Errorf("decode error: %w", err)
		}
		refusals := make([]Refusal, n)
		for i := range refusals {
			refusals[i] = Refusal{i, whole}
		}
		return refusals, nil
	}
	var refusals []Refusal
	for b = b[1:]; len(b) > 0; {
		index, size := binary.Uvarint(b)
		if size <= 0 || index >= uint64(n) {
			return nil, peercall.ErrBadReply
		}
		body, rest, ok := core.CutCommit(b[size:])
		if !ok {
			return nil, peercall.ErrBadReply
		}
		refused, err := errorwire.Decode(body)
		if err != nil {
			return nil, fmt.Errorf("decode error: %w", err)
		}
		refusals, b = append(refusals, Refusal{int(index), refused}), rest
	}
	return refusals, nil
}
