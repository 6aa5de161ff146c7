package core

import (
	"encoding/binary"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/offheap"
)

const (
	// DefaultWindow is how many events back a (source, id) is unique.
	DefaultWindow = 1_000_000
	// MaxWindow bounds the setting: the window takes 18 bytes an event.
	MaxWindow = 10_000_000

	// Tags lie in chunks of this many, so that the window grows and shrinks without
	// copying.
	chunkEvents = 1 << 14
	minIndex    = 1024
)

type chunk [chunkEvents]uint32

// window finds an event by its (source, id) among those at the positions
// [floor, last], which are at most size many.
//
// The fingerprints are rows of the state. The window has only a tag of each, 4 bytes of
// the identity (tagOf), and reads a fingerprint where a tag is the one that it looks for: that
// is almost always the same event again.
//
// Tags lie by position in a queue of chunks. The index over them is a
// hash table of open addressing with linear probing. It doubles until it is as
// large as a full window needs. So an event takes 4 bytes, and 13 to 27 in the
// index, 13 when the window is full.
//
// Tags lie outside of the heap, which the collector would let grow by their
// size once more; close gives them back. The index lies in the heap for just that: there
// the collector runs less often while much is appended. With both outside, appends by
// 1,024 producers took 9% more of the processor.
//
// A slot holds the tag beside the position, so that a search
// that finds nothing, as almost all do, reads the
// index alone: each other place would be one more miss of the processor's cache,
// and such misses are most of the cost.
//
// An identity may be there twice: an event that was purged from its stream can be appended
// again. The index then has the newest alone.
type window struct {
	size   uint64 // W
	floor  uint64 // lowest position within; last+1 when empty
	last   uint64
	chunks []*chunk // chunks[0] holds position base*chunkEvents
	base   uint64
	spare  *chunk
	index  []slot
	// inHeap: the tags lie in the heap too, so that the collector frees them without close.
	inHeap bool
	// read returns the fingerprint at a position of the window.
	read func(position uint64) (event.Fingerprint, error)

	prefetched uint32 // written by prefetch and read by none
}

// slot is a place of the index. place is 0 in a free slot (placeOf).
type slot struct{ tag, place uint32 }

// reset empties the window for events from floor on.
func (w *window) reset(size, floor uint64) {
	w.close()
	*w = window{size: size, floor: floor, last: floor - 1, base: floor / chunkEvents, inHeap: w.inHeap, read: w.read}
}

// close empties the window and gives its memory back.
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

// free gives back a chunk, which may be nil.
func (w *window) free(c *chunk) {
	if c != nil && !w.inHeap {
		offheap.Free(c[:])
	}
}

func (w *window) len() uint64 { return w.last + 1 - w.floor }

// tag returns the tag at a position of the window.
func (w *window) tag(position uint64) *uint32 {
	return &w.chunks[position/chunkEvents-w.base][position%chunkEvents]
}

// find returns the position of the event with this identity, 0 if there is none,
// and its fingerprint.
func (w *window) find(id eventID) (uint64, event.Fingerprint, error) {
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
		if f, err := w.read(position); err != nil || idOf(&f) == id {
			return position, f, err
		}
	}
}

// prefetch reads the slots where the commits' searches will begin, and those of
// the events that will leave the window for theirs. The index is far larger than
// the processor's caches: in the midst of other work each slot is a wait for
// memory, here they are waits side by side.
func (w *window) prefetch(commits []commit) {
	if w.index == nil {
		return
	}
	added := uint64(0)
	x := w.prefetched
	for i := range commits {
		for b := commits[i].fingerprints; len(b) >= fingerprintBytes; b = b[fingerprintBytes:] {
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

// add appends the event after last. In a full window it takes the place of the oldest.
// earlier is the position of an event with the same identity, as find returned it; 0: there is none.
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

// setSize changes W. Growing keeps the floor: removed events stay out.
func (w *window) setSize(size uint64) {
	w.size = size
	w.keep(size)
	if slots := w.indexFor(w.len()); uint64(len(w.index)) > 2*slots {
		w.reindex(slots)
	}
}

// tagOf is what says where an identity's search begins. An identity is a part of a
// SHA-256, so its bits need no further mixing.
func tagOf(identity *[16]byte) uint32 { return binary.LittleEndian.Uint32(identity[:]) }

// home is where the search for a tag begins: the tag is to all tags as home is to the
// index.
func (w *window) home(tag uint32) uint64 { return uint64(tag) * uint64(len(w.index)) >> 32 }

// next is the slot after i; the first one follows the last.
func (w *window) next(i uint64) uint64 {
	i++
	if i < uint64(len(w.index)) {
		return i
	}
	return 0
}

// distance is how many steps lead from a slot to another.
func (w *window) distance(from, to uint64) uint64 {
	if to < from {
		to += uint64(len(w.index))
	}
	return to - from
}

// placeOf is never 0, nor are those of two positions of one window equal.
func placeOf(position uint64) uint32 { return uint32(position%(1<<32-1)) + 1 }

func (w *window) position(place uint32) uint64 {
	const ring = 1<<32 - 1
	low := uint64(place - 1)
	return w.last - (w.last%ring+ring-low)%ring
}

// insert fills a free slot.
func (w *window) insert(s slot) {
	i := w.home(s.tag)
	for w.index[i].place != 0 {
		i = w.next(i)
	}
	w.index[i] = s
}

// remove takes a position out of the index, if it is still there, and shifts back those
// behind it whose search would now end at the gap.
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

// slotsFor returns how many slots n events need. At most 60% are taken: a fuller index
// is smaller, and its searches are longer.
func slotsFor(n uint64) uint64 { return n + n*2/3 + 1 }

// indexFor returns the size of an index for n events, with room for more of them up to
// a full window.
func (w *window) indexFor(n uint64) uint64 {
	slots := uint64(minIndex)
	for slots < slotsFor(n) {
		slots *= 2
	}
	return min(slots, max(minIndex, slotsFor(w.size)))
}

// reindex moves the slots to an index of a new size.
func (w *window) reindex(slots uint64) {
	old := w.index
	w.index = make([]slot, slots)
	for _, s := range old {
		if s.place != 0 {
			w.insert(s)
		}
	}
}
