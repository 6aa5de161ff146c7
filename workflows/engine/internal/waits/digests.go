package waits

import (
	"encoding/binary"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// The journal has no index of the fields in an event's data. If each of many runs searched the same events for its own
// order, the work would be quadratic. So the leader remembers the digest (index.go) of each event that a search has read,
// and later searches skip to the events with their digest.
//
// This memory only saves work. It has no data of an event, and a search still reads each event that it takes.

const (
	// blockPositions is how many consecutive positions share a block. It is a power of two.
	blockPositions = 1 << 13
	// maxDigests limits the memory to about 16 MiB. Beyond it, the leader forgets all digests.
	maxDigests = 2 << 20
	// blockCost is what an empty block counts towards maxDigests, and towards the budget of a search.
	blockCost = 20
)

// selection names the events of a journal query without its range, and a shape for their digests.
type selection struct{ typ, stream, prefix, subject, source, correlation, shape string }

// block has the digests of a selection's events in a range of positions.
type block struct {
	through event.Position // the last position that was read
	// entries is sorted. The high bits of an entry are those of the digest, and the low bits are the event's place in the block.
	entries []uint64
}

func entryOf(digest string, p event.Position) uint64 {
	return binary.BigEndian.Uint64([]byte(digest))&^(blockPositions-1) | uint64(p%blockPositions)
}

// digests has the blocks of each selection, by their first positions. The zero value is empty.
type digests struct {
	blocks map[selection]map[event.Position]*block
	size   int
}

// skip returns the first position in a query's range at which an event may have a digest. It returns a position
// before that if reading the events has used up the budget, and one after the range if there is none.
func (d *digests) skip(v *core.View, q log.Query, shape, digest string, budget *int) (event.Position, error) {
	blocks := d.of(selection{q.Types[0], q.Stream, q.StreamPrefix, q.Subject, q.Source, q.Correlation, shape})
	from := q.From
	for from <= q.To && *budget > 0 {
		start := from - from%blockPositions
		end := min(start+blockPositions-1, v.Journal().Last())
		b := blocks[start]
		if b == nil {
			b = &block{through: max(start, v.Journal().First()) - 1}
			blocks[start] = b
			d.size += blockCost
		}
		if b.through < min(end, q.To) {
			if err := d.fill(v, b, q, end, shape, budget); err != nil {
				return from, err
			}
		}
		wanted := entryOf(digest, from)
		if i, _ := slices.BinarySearch(b.entries, wanted); i < len(b.entries) && b.entries[i]^wanted < blockPositions {
			return start + event.Position(b.entries[i]%blockPositions), nil
		}
		from = max(from, b.through+1)
	}
	return from, nil
}

func (d *digests) of(s selection) map[event.Position]*block {
	if d.blocks == nil || d.size > maxDigests {
		*d = digests{blocks: map[selection]map[event.Position]*block{}}
	}
	if d.blocks[s] == nil {
		d.blocks[s] = map[event.Position]*block{}
	}
	return d.blocks[s]
}

// fill adds a query's events to a block, up to a position or until the budget is used up.
func (d *digests) fill(v *core.View, b *block, q log.Query, end event.Position, shape string, budget *int) error {
	defer func() { slices.Sort(b.entries) }()
	*budget -= blockCost
	q.From, q.To = max(b.through+1, v.Journal().First()), end
	records := v.Journal().WithPurged().Read(q)
	defer records.Close()
	for records.Next() {
		rec := records.Record()
		e, h, err := scan(&rec)
		if err != nil {
			return err
		}
		if digest, ok := digestOf(shape, &e, &h); ok {
			b.entries = append(b.entries, entryOf(digest, rec.Position))
			d.size++
		}
		b.through = rec.Position
		*budget -= costOf(&rec)
		if *budget <= 0 {
			return nil
		}
	}
	if records.Err() == nil {
		b.through = end
	}
	return records.Err()
}
