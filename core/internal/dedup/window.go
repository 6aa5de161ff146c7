package dedup

import (
	"encoding/binary"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/offheap"
)

const (
	// The index for duplicate detection (the window) keeps a 4-byte hash of each recent event. These hashes are stored
	// in chunks of chunkEvents, so that the window can grow and shrink without copying.
	chunkEvents = 1 << 14
	minIndex    = 1024
)

type chunk [chunkEvents]uint32

// window is an in-memory index of the recent events, for duplicate detection. It finds an event by its source and id
// among the positions [floor, last]. The field size limits the number of events.
//
// An event's full hashes (its fingerprint) are stored in the state's rows. For each event, the window keeps only a tag:
// 4 bytes of the hash of its source and id (tagOf). It reads the full fingerprint only if the tag matches, which almost
// always means a duplicate.
//
// Tags are stored in order of position, in a queue of chunks. The index is a hash table with open addressing and linear
// probing. It doubles until it has the size that a full window needs. So an event takes 4 bytes for its tag, and 13 to
// 27 bytes in the index (13 when the window is full).
//
// Tags are allocated outside the Go heap, and close frees them. On the heap they would cost twice their size, because
// the garbage collector lets the heap double. The index is on the heap on purpose: a larger heap makes the collector
// run less often under load. With both off the heap, appends by 1,024 producers used 9% more CPU.
//
// A slot holds the tag next to the position. So a search that finds nothing, which is the usual case, reads only the
// index. Reading other memory would add a CPU cache miss, and cache misses are most of the cost.
//
// An identity may be in the window twice, because a purged event can be appended again. The index then has only the
// newest event.
type window struct {
	size   uint64 // maximum number of events, see core.SettingWindow
	floor  uint64 // lowest position in the window; last+1 if it is empty
	last   uint64
	chunks []*chunk // chunks[0] holds position base*chunkEvents
	base   uint64
	spare  *chunk
	index  []slot
	// If inHeap is true, the chunks are allocated on the Go heap, so that they are freed without a call of close.
	inHeap bool
	// The read callback loads the full stored hashes of the event at a position.
	read func(position uint64) (event.Fingerprint, error)

	prefetched uint32 // never read; keeps the compiler from removing the loads in prefetch
}

// slot is an entry of the hash table. It holds a 4-byte hash of an event's source and id (tag), and the event's
// position as encoded by placeOf (place). In a free slot, the encoded position is 0.
type slot struct{ tag, place uint32 }

// reset empties the index of recent events. The next event to be added must have the given position (floor).
func (w *window) reset(size, floor uint64) {
	w.close()
	*w = window{size: size, floor: floor, last: floor - 1, base: floor / chunkEvents, inHeap: w.inHeap, read: w.read}
}

// close empties the index of recent events, and frees its memory.
func (w *window) close() {
	for _, c := range w.chunks {
		w.free(c)
	}
	w.free(w.spare)
	*w = window{floor: w.floor, last: w.floor - 1, inHeap: w.inHeap, read: w.read}
}

func (w *window) newChunk() *chunk {
	if w.inHeap {
		return new(chunk)
	}
	return (*chunk)(offheap.Make[uint32](chunkEvents))
}

// free releases the memory of a chunk. The chunk may be nil.
func (w *window) free(c *chunk) {
	if c != nil && !w.inHeap {
		offheap.Free(c[:])
	}
}

func (w *window) len() uint64 { return w.last + 1 - w.floor }

// tag returns a pointer to the 4-byte hash of the event at a position. The position must be in the window.
func (w *window) tag(position uint64) *uint32 {
	return &w.chunks[position/chunkEvents-w.base][position%chunkEvents]
}

// find looks up a recent event by the hash of its source and id. It returns the event's position and its stored hashes.
// The position is 0 if there is no such event.
func (w *window) find(id codec.EventID) (uint64, event.Fingerprint, error) {
	if w.index == nil {
		return 0, event.Fingerprint{}, nil
	}
	tag := binary.LittleEndian.Uint32(id[:])
	for i := w.home(tag); ; i = w.next(i) {
		s := w.index[i]
		if s.place == 0 {
			return 0, event.Fingerprint{}, nil
		}
		if s.tag != tag {
			continue
		}
		position := w.position(s.place)
		if f, err := w.read(position); err != nil || codec.IDOf(&f) == id {
			return position, f, err
		}
	}
}

// candidates is like find, but reads no stored hashes. So it also returns the other events with the same tag.
func (w *window) candidates(id codec.EventID) (positions []event.Position) {
	if w.index == nil {
		return nil
	}
	tag := binary.LittleEndian.Uint32(id[:])
	for i := w.home(tag); w.index[i].place != 0; i = w.next(i) {
		if w.index[i].tag == tag {
			positions = append(positions, event.Position(w.position(w.index[i].place)))
		}
	}
	return positions
}

// prefetch loads index slots into the CPU cache: the slots for the commits' events, and the slots of the old events
// that they will evict. The index is far larger than the cache. In this tight loop the cache misses overlap, whereas
// during apply the CPU would wait for each miss separately.
func (w *window) prefetch(commits []codec.Commit) {
	if w.index == nil {
		return
	}
	added := uint64(0)
	x := w.prefetched
	for i := range commits {
		for b := commits[i].Fingerprints; len(b) >= codec.FingerprintBytes; b = b[codec.FingerprintBytes:] {
			x ^= w.index[w.home(binary.LittleEndian.Uint32(b))].place
			added++
		}
	}
	if w.len()+added > w.size {
		for p := w.floor; p <= min(w.floor+added, w.last); p++ {
			x ^= w.index[w.home(*w.tag(p))].place
		}
	}
	w.prefetched = x
}

// add adds the next event, at position w.last+1, to the index of recent events. If the index is full, it evicts the
// oldest event. If an older event has the same source and id, pass its position (earlier), as returned by the method
// find. Otherwise pass 0.
func (w *window) add(f *event.Fingerprint, earlier uint64) {
	w.keep(w.size - 1)
	w.last++
	n := w.last/chunkEvents - w.base
	if n == uint64(len(w.chunks)) {
		c := w.spare
		w.spare = nil
		if c == nil {
			c = w.newChunk()
		}
		w.chunks = append(w.chunks, c)
	}
	w.chunks[n][w.last%chunkEvents] = tagOf(&f.Identity)
	if slotsFor(w.len()) > uint64(len(w.index)) {
		w.reindex(w.indexFor(w.len()))
	}
	if earlier >= w.floor {
		w.remove(earlier)
	}
	w.insert(slot{*w.tag(w.last), placeOf(w.last)})
}

// keep removes all but the last n events.
func (w *window) keep(n uint64) {
	for w.len() > n {
		w.remove(w.floor)
		w.floor++
		if w.floor/chunkEvents > w.base {
			w.free(w.spare)
			w.spare = w.chunks[0]
			w.chunks[0] = nil
			w.chunks = w.chunks[1:]
			w.base++
		}
	}
}

// setSize changes how many recent events the index can hold. A larger capacity does not bring evicted events back.
func (w *window) setSize(size uint64) {
	w.size = size
	w.keep(size)
	if slots := w.indexFor(w.len()); uint64(len(w.index)) > 2*slots {
		w.reindex(slots)
	}
}

// tagOf returns an event's key in the hash table: the first 4 bytes of the hash of its source and id. That hash is part
// of a SHA-256, so its bits need no further mixing.
func tagOf(identity *[16]byte) uint32 { return binary.LittleEndian.Uint32(identity[:]) }

// home returns the slot of the hash table at which the search for a 32-bit hash (the tag) begins. It scales the tag to
// the size of the table.
func (w *window) home(tag uint32) uint64 { return uint64(tag) * uint64(len(w.index)) >> 32 }

// next returns the slot after i, wrapping around at the end of the index.
func (w *window) next(i uint64) uint64 {
	i++
	if i < uint64(len(w.index)) {
		return i
	}
	return 0
}

// distance returns the number of forward steps from one slot to another, with wrap-around.
func (w *window) distance(from, to uint64) uint64 {
	if to < from {
		to += uint64(len(w.index))
	}
	return to - from
}

// placeOf encodes a position in 32 bits. The result is never 0, and is unique within the window.
func placeOf(position uint64) uint32 { return uint32(position%(1<<32-1)) + 1 }

func (w *window) position(place uint32) uint64 {
	const ring = 1<<32 - 1
	low := uint64(place - 1)
	return w.last - (w.last%ring+ring-low)%ring
}

// insert adds s to the hash table, in the first free slot that linear probing finds.
func (w *window) insert(s slot) {
	i := w.home(s.tag)
	for w.index[i].place != 0 {
		i = w.next(i)
	}
	w.index[i] = s
}

// remove deletes a position from the hash table, if it is still there. It then shifts later slots back, because a
// lookup stops at the first free slot and would miss them.
func (w *window) remove(position uint64) {
	place := placeOf(position)
	i := w.home(*w.tag(position))
	for ; w.index[i].place != place; i = w.next(i) {
		if w.index[i].place == 0 {
			return
		}
	}
	for j := w.next(i); w.index[j].place != 0; j = w.next(j) {
		if s := w.index[j]; w.distance(w.home(s.tag), j) >= w.distance(i, j) {
			w.index[i] = s
			i = j
		}
	}
	w.index[i] = slot{}
}

// slotsFor returns how many slots n events need. The load factor is at most 60%. A fuller index would save memory, but
// make searches longer.
func slotsFor(n uint64) uint64 { return n + n*2/3 + 1 }

// indexFor returns the number of hash table slots to allocate for n events. It leaves room to grow, up to the slots
// that w.size events need.
func (w *window) indexFor(n uint64) uint64 {
	slots := uint64(minIndex)
	for slots < slotsFor(n) {
		slots *= 2
	}
	return min(slots, max(minIndex, slotsFor(w.size)))
}

// reindex rebuilds the hash table with the given number of slots.
func (w *window) reindex(slots uint64) {
	old := w.index
	w.index = make([]slot, slots)
	for _, s := range old {
		if s.place != 0 {
			w.insert(s)
		}
	}
}
