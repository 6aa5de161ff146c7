package raftlog

import (
	"sort"
	"sync"
)

// sampleBytes is how much the log grows before its total size is recorded again.
const sampleBytes = 16 << 10

// sizes estimates how many bytes a range of Raft entries takes. It records the log's total size at intervals, which
// needs 16 bytes of memory for each 16 KiB of log.
type sizes struct {
	mu      sync.Mutex
	samples []sizeSample // in ascending order; the first sample lies before the log's first entry
	first   uint64       // oldest index; the first sample may lie several entries before it
	last    uint64       // newest index
	total   int64        // total size of the entries up to and including the newest
}

type sizeSample struct {
	index uint64
	total int64 // total size of the entries up to and including this index
}

// add counts the size of a new Raft entry. Entries must be added in the order of their indexes.
func (s *sizes) add(index uint64, bytes int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.samples) == 0 {
		s.samples = append(s.samples, sizeSample{index - 1, s.total})
		s.first = index
	}
	s.last = index
	s.total += bytes
	if s.total-s.samples[len(s.samples)-1].total >= sampleBytes {
		s.samples = append(s.samples, sizeSample{index, s.total})
	}
}

// deletePrefix forgets the entries up to and including the given Raft index.
func (s *sizes) deletePrefix(index uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if index >= s.last {
		s.samples = nil
		return
	}
	s.first = max(s.first, index+1)
	i := sort.Search(len(s.samples), func(i int) bool { return s.samples[i].index > index })
	if i > 1 { // keep one sample from before the remaining entries, to measure their size from
		s.samples = append(s.samples[:0], s.samples[i-1:]...)
	}
}

// deleteSuffix forgets the entries from the given Raft index on.
func (s *sizes) deleteSuffix(index uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := sort.Search(len(s.samples), func(i int) bool { return s.samples[i].index >= index })
	if i == 0 {
		s.samples = nil
		return
	}
	if i < len(s.samples) {
		s.total = s.samples[i].total // the exact size is unknown, so overestimate it
	}
	s.samples = s.samples[:i]
	s.last = min(s.last, index-1)
}

// since returns the size of the entries after the given Raft index. It may overestimate by 2*sampleBytes plus one
// entry.
func (s *sizes) since(index uint64) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.samples) == 0 || index >= s.last {
		return 0
	}
	i := sort.Search(len(s.samples), func(i int) bool { return s.samples[i].index > index })
	return s.total - s.samples[max(i-1, 0)].total
}

// trailing returns how many of the newest entries fit in the given number of bytes. It may miss up to 2*sampleBytes of
// entries.
func (s *sizes) trailing(bytes int64) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.samples) == 0 {
		return 0
	}
	i := sort.Search(len(s.samples), func(i int) bool { return s.total-s.samples[i].total <= bytes })
	if i == len(s.samples) {
		return 0
	}
	return min(s.last-s.samples[i].index, s.last-s.first+1)
}
