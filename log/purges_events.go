package log

import (
	"math/bits"

	"github.com/edri-io/edri/event"
)

// BlockPositions is how many positions a Block covers. Stored rows depend on it.
const BlockPositions = 1024

// Block says which of BlockPositions consecutive events are purged singly. The lowest bit of the first word stands for
// the block's first position, which is a multiple of BlockPositions.
type Block [BlockPositions / 64]uint64

// BlockOf returns the first position of the block that covers a position.
func BlockOf(p event.Position) event.Position { return p - p%BlockPositions }

// SetEvent purges one event, whose stream keeps its others.
func (p *Purges) SetEvent(position event.Position) {
	var b Block
	i := position % BlockPositions
	b[i/64] = 1 << (i % 64)
	p.AddBlock(BlockOf(position), b)
}

// AddBlock purges the events of the block that begins at a position.
func (p *Purges) AddBlock(first event.Position, b Block) {
	for i, word := range p.Block(first) {
		b[i] |= word
	}
	treesToChange(p).events.Set(first, b)
}

// Block returns the block that begins at a position.
func (p *Purges) Block(first event.Position) Block {
	b, _ := treesToRead(p).events.Get(first)
	return b
}

// HasEvent reports whether the event at a position is purged singly.
func (p *Purges) HasEvent(position event.Position) bool {
	i := position % BlockPositions
	return p != nil && p.Block(BlockOf(position))[i/64]&(1<<(i%64)) != 0
}

// ForgetEvents is Forget for single events.
func (p *Purges) ForgetEvents(first event.Position) {
	for {
		at, b, ok := treesToRead(p).events.Min()
		if !ok || at >= first {
			return
		}
		if b = b.within(at, run{first, at + BlockPositions}); b != (Block{}) {
			treesToChange(p).events.Set(at, b)
			return
		}
		treesToChange(p).events.Delete(at)
	}
}

// within returns the block that begins at a position, without the events outside a run.
func (b Block) within(first event.Position, r run) Block {
	for i := range b {
		lo := first + event.Position(i)*64
		if lo < r.lo {
			b[i] &= ^uint64(0) << (r.lo - lo)
		}
		if lo+63 > r.hi {
			b[i] &= ^uint64(0) >> (lo + 63 - r.hi)
		}
	}
	return b
}

// countIn counts the events of a run that are purged singly.
func (p *Purges) countIn(r run) (count int) {
	if p == nil {
		return 0
	}
	treesToRead(p).events.Ascend(BlockOf(r.lo), func(first event.Position, b Block) bool {
		for _, word := range b.within(first, r) {
			count += bits.OnesCount64(word)
		}
		return first <= r.hi
	})
	return count
}

// withoutStreams returns purges that hide the same events, except those of purged streams. They must not be changed.
func (p *Purges) withoutStreams() *Purges {
	return &Purges{trees: &purgeTrees{events: treesToRead(p).events}, rules: p.rules, ruled: p.ruled}
}
