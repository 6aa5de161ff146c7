package consensus

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sync"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

func refuseAll(items []queued, err *event.Error) {
	for _, q := range items {
		q.from.refused(q.index, err)
	}
}

// forwarded tracks a batch of commits from another node. It replies once each commit is proposed or refused.
type forwarded struct {
	mu       sync.Mutex
	left     int
	refusals []refusal
	reply    func([]byte)
}

type refusal struct {
	index int
	err   *event.Error
}

var _ origin = (*forwarded)(nil)

// newForwarded returns the origin of some forwarded commits. It calls reply once all are settled or refused.
func newForwarded(commits int, reply func([]byte)) *forwarded {
	return &forwarded{left: commits, reply: reply}
}

func (f *forwarded) settled(int) { f.count(nil) }

func (f *forwarded) refused(i int, err *event.Error) { f.count(&refusal{i, err}) }

func (f *forwarded) count(r *refusal) {
	f.mu.Lock()
	if r != nil {
		f.refusals = append(f.refusals, *r)
	}
	f.left--
	last := f.left == 0
	f.mu.Unlock()
	if last {
		f.reply(appendRefusals([]byte{replyOK}, f.refusals))
	}
}

func appendCommits(dst []byte, items []queued) []byte {
	size := 0
	for _, q := range items {
		size += binary.MaxVarintLen32 + len(q.commit)
	}
	dst = slices.Grow(dst, size)
	for _, q := range items {
		dst = core.AppendCommit(dst, q.commit)
	}
	return dst
}

func parseCommits(b []byte) ([][]byte, error) {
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

func appendRefusals(dst []byte, refusals []refusal) []byte {
	for _, r := range refusals {
		dst = binary.AppendUvarint(dst, uint64(r.index))
		dst = core.AppendCommit(dst, event.AppendError(nil, r.err))
	}
	return dst
}

// parseRefusals decodes the leader's reply to n forwarded commits. It returns the index and the error of each commit
// that the leader refused.
func parseRefusals(b []byte, n int) ([]refusal, error) {
	if len(b) == 0 {
		return nil, errBadReply
	}
	if b[0] == replyError {
		whole, err := event.DecodeError(b[1:])
		if err != nil {
			return nil, fmt.Errorf("decode error: %w", err)
		}
		refusals := make([]refusal, n)
		for i := range refusals {
			refusals[i] = refusal{i, whole}
		}
		return refusals, nil
	}
	var refusals []refusal
	for b = b[1:]; len(b) > 0; {
		index, size := binary.Uvarint(b)
		if size <= 0 || index >= uint64(n) {
			return nil, errBadReply
		}
		body, rest, ok := core.CutCommit(b[size:])
		if !ok {
			return nil, errBadReply
		}
		refused, err := event.DecodeError(body)
		if err != nil {
			return nil, fmt.Errorf("decode error: %w", err)
		}
		refusals, b = append(refusals, refusal{int(index), refused}), rest
	}
	return refusals, nil
}
