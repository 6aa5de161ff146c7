package log

import (
	"encoding/binary"
	"iter"
	"math/bits"
	"slices"
	"sync"

	"github.com/cespare/xxhash/v2"

	"github.com/edri-io/edri/internal/base/offheap"
)

// A summary is a Bloom filter of the names and types in a sealed segment. A query skips the segments
// whose summaries lack its name, without opening them. The file is a row of blocks, and all bits of
// a name are in one block:
//
//	0   60  bits
//	60   4  seal, little endian: see blockSeal
//
// A block with a wrong seal excludes nothing. So a damaged file, or that of another segment, can
// make a query slower but never hides an event.
const (
	summaryVersion = 1
	summaryBlock   = 64
	blockBits      = (summaryBlock - 4) * 8
	// With these, a summary lets 1 of 200 absent names pass.
	namesInBlock = 40
	bitsOfName   = 6
)

// summaryKey is the hash of a name or a type in a summary.
type summaryKey uint64

// keyOf returns the key of a name of a class, see postings.go.
func keyOf[T string | []byte](class byte, name T) summaryKey {
	var space [128]byte
	return summaryKey(xxhash.Sum64(append(append(space[:0], class), name...)))
}

// block returns which of so many blocks has the name's bits.
func (n summaryKey) block(blocks int) int {
	i, _ := bits.Mul64(uint64(n), uint64(blocks))
	return int(i)
}

// bits yields the name's bits in its block, each as a byte's index and a mask.
func (n summaryKey) bits() iter.Seq2[int, byte] {
	return func(yield func(int, byte) bool) {
		rest := uint64(n) << 32 // the upper half chose the block
		for range bitsOfName {
			rest = rest*6364136223846793005 + uint64(n)
			bit, _ := bits.Mul64(rest, blockBits)
			if !yield(int(bit/8), 1<<(bit%8)) {
				return
			}
		}
	}
}

// blocks are the bytes of a summary.
type blocks []byte

func newBlocks(names int) blocks { return make(blocks, (names/namesInBlock+1)*summaryBlock) }

func (b blocks) len() int { return len(b) / summaryBlock }

func (b blocks) at(i int) (set, seal []byte) {
	block := b[i*summaryBlock:][:summaryBlock]
	return block[:blockBits/8], block[blockBits/8:]
}

// blockSeal ties the bits of a block to their place, and to the records of the segment. An erasure
// changes these but not the digest.
func (b blocks) blockSeal(h *header, i int) uint32 {
	var space [128]byte
	text := append(space[:0], h.digest[:]...)
	for _, n := range [...]int64{summaryVersion, h.erased, int64(b.len()), int64(i)} {
		text = binary.LittleEndian.AppendUint64(text, uint64(n))
	}
	set, _ := b.at(i)
	return uint32(xxhash.Sum64(append(text, set...)))
}

func (b blocks) add(n summaryKey) {
	set, _ := b.at(n.block(b.len()))
	for i, mask := range n.bits() {
		set[i] |= mask
	}
}

// seal follows the last add.
func (b blocks) seal(h *header) {
	for i := range b.len() {
		_, seal := b.at(i)
		binary.LittleEndian.PutUint32(seal, b.blockSeal(h, i))
	}
}

// lacks reports whether the name is surely not in the segment. If the block that says so is not
// intact, the answer is worthless.
func (b blocks) lacks(h *header, n summaryKey) (lacks, intact bool) {
	at := n.block(b.len())
	set, seal := b.at(at)
	for i, mask := range n.bits() {
		lacks = lacks || set[i]&mask == 0
	}
	return lacks, binary.LittleEndian.Uint32(seal) == b.blockSeal(h, at)
}

// summary is the file of a segment's summary. It is mapped at its first use, so it takes no file
// descriptor, and only memory that the system can take back.
type summary struct {
	path string

	mu     sync.Mutex
	blocks blocks // guarded by mu; nil: there is no usable file, if sought
	sought bool   // guarded by mu
	closed bool   // guarded by mu: never map it again
}

// excludes reports whether q surely selects no record of the segment with this header.
func (s *summary) excludes(h *header, q *Query) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range q.names() {
		if name != "" && s.lacksLocked(h, keyOf(className, name)) {
			return true
		}
	}
	mayHave := func(typ string) bool { return !s.lacksLocked(h, keyOf(classType, typ)) }
	return len(q.Types) > 0 && !slices.ContainsFunc(q.Types, mayHave)
}

// wanted reports whether the file is missing, or known to be damaged or outdated.
func (s *summary) wanted(h *header) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lacksLocked(h, 0)
	return s.blocks == nil && !s.closed
}

// lacksLocked gives the file up if it is not intact.
func (s *summary) lacksLocked(h *header, n summaryKey) bool {
	if !s.sought && !s.closed {
		s.blocks, _ = offheap.Map(s.path) // whatever is wrong with it, Summarize writes another
		s.sought = true
	}
	var lacks, intact bool
	if s.blocks.len() > 0 {
		_ = guarded(s.path, func() error { // a page that cannot be read is not intact
			lacks, intact = s.blocks.lacks(h, n)
			return nil
		})
	}
	if !intact {
		s.releaseLocked()
	}
	return lacks && intact
}

func (s *summary) releaseLocked() {
	offheap.Free(s.blocks)
	s.blocks = nil
}

// replaced says that there is a new file.
func (s *summary) replaced() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.releaseLocked()
	s.sought = false
}

func (s *summary) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.releaseLocked()
	s.closed = true
}
