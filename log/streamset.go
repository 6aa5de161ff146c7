package log

import (
	"bytes"
	"sync"

	"github.com/edri-io/edri/event"
)

// streamFinder finds the positions whose streams begin with a prefix. Streams may be as many as
// records, so a list for each of them, as there is for each type of a prefix, would cost more than
// reading all of their rows in order, once.
type streamFinder struct {
	set     *positionSet
	reverse bool
}

func (f streamFinder) seek(p event.Position) (event.Position, error) {
	if f.reverse {
		return f.set.previous(p), nil
	}
	return f.set.next(p), nil
}

func (f streamFinder) size() (uint64, error) { return f.set.count, nil }

// streams returns the finder of the streams that begin with a prefix, nil if there are none.
func (p *planner) streams(prefix string) (finder, error) {
	set := p.sets.get(p.run, prefix)
	if set == nil {
		var err error
		if set, err = p.readStreams(prefix); err != nil {
			return nil, err
		}
		p.sets.put(prefix, set)
	}
	if set.count == 0 {
		return nil, nil
	}
	return streamFinder{set, p.reverse}, nil
}

// readStreams goes through the rows of all names that begin with prefix. They stand side by
// side, and so does a damaged one: each is checked, and the one behind them.
func (p *planner) readStreams(prefix string) (*positionSet, error) {
	set := newPositionSet(p.run)
	start := append([]byte{className}, prefix...)
	if _, err := probe(p.path, p.cursor, start); err != nil {
		return nil, err
	}
	var last []byte
	var positions []event.Position
	key, value, err := p.cursor.Seek(start)
	for ; err == nil && key != nil; key, value, err = p.cursor.Next() {
		if bytes.Compare(key, last) <= 0 {
			return nil, corrupt(p.path, "postings", key, "rows are out of order")
		}
		last = key
		if !bytes.HasPrefix(key, start) {
			if _, err := openRow(key, value); err != nil {
				return nil, corrupt(p.path, "postings", key, err.Error())
			}
			break
		}
		if positions, err = decodePostings(positions[:0], key, value); err != nil {
			return nil, corrupt(p.path, "postings", key, err.Error())
		}
		if attribute(key[len(key)-9])&byStream == 0 {
			continue // the name of subjects, sources or correlations alone
		}
		if err := set.add(positions); err != nil {
			return nil, corrupt(p.path, "postings", key, err.Error())
		}
	}
	if err != nil {
		return nil, err
	}
	return set, nil
}

// maxStreamSets bounds the memory of all sets that are kept, in bytes: one has 100 KiB in a
// segment of 800,000 records.
const maxStreamSets = 16 << 20

// streamSets keeps sets, since a long read comes to a segment again with each of its batches.
// Records that are flushed never change, nor do their sets.
type streamSets struct {
	mu    sync.Mutex
	kept  map[streamSetKey]*positionSet // guarded by mu
	bytes int                           // guarded by mu; of kept
}

type streamSetKey struct {
	run    run
	prefix string
}

func (k *streamSetKey) size(s *positionSet) int { return 8*len(s.words) + len(k.prefix) + 200 }

// get returns the set of a run and a prefix, nil if it is not kept.
func (s *streamSets) get(r run, prefix string) *positionSet {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.kept[streamSetKey{r, prefix}]
}

// forget drops the sets of a run, of which events were erased.
func (s *streamSets) forget(r run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, set := range s.kept {
		if key.run == r {
			s.bytes -= key.size(set)
			delete(s.kept, key)
		}
	}
}

// put keeps a set, in the place of any others if there are too many.
func (s *streamSets) put(prefix string, set *positionSet) {
	key := streamSetKey{set.run, prefix}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.kept[key] != nil {
		return // another reader was as fast
	}
	s.bytes += key.size(set)
	for old, its := range s.kept {
		if s.bytes <= maxStreamSets {
			break
		}
		s.bytes -= old.size(its)
		delete(s.kept, old)
	}
	if s.kept == nil {
		s.kept = make(map[streamSetKey]*positionSet)
	}
	s.kept[key] = set
}
