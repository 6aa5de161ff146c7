package workflows

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
)

// findShifted gives a call the hash that the history records for it under a higher number. The code's reaction to a
// failure took numbers. A retry leaves that reaction out, so the later calls of other branches have lower ones.
func (m *machine) findShifted(o *op) {
	if len(m.replay.undone) == 0 {
		return
	}
	c := &m.ids
	known := c.bySeq[o.seq]
	if !m.followsRetriedFailure(known.at) {
		return
	}
	for count := uint64(0); ; count++ {
		hash := ids.Call(c.key, o.data.digest, count)
		if !c.taken[hash] {
			return // new code has changed its input
		}
		for seq := o.seq; seq <= c.highest; seq++ {
			if id := c.bySeq[seq]; id.hash == hash {
				c.bySeq[seq] = known
				c.bySeq[o.seq] = id
				m.inputs.read(seq, known)
				m.inputs.read(o.seq, id)
				return
			}
		}
		for i, id := range c.replaced {
			if id.hash == hash {
				c.replaced[i] = known
				c.bySeq[o.seq] = id
				m.inputs.read(o.seq, id)
				return
			}
		}
	}
}

// forgetReplaced frees the hashes that no call has found before a retry's cut.
func (c *callIDs) forgetReplaced(cut event.Revision) {
	isCut := func(id callID) bool { return id.at < cut }
	for _, id := range c.replaced {
		if isCut(id) {
			delete(c.taken, id.hash)
			clear(c.counts)
		}
	}
	c.replaced = slices.DeleteFunc(c.replaced, isCut)
	for _, id := range c.bySeq { // a later call may have got one of them
		c.taken[id.hash] = true
	}
}

// followsRetriedFailure reports whether an event lies between a failure and the retry that forgets it.
func (m *machine) followsRetriedFailure(at event.Revision) bool {
	for failure, retry := range m.replay.undone {
		if failure <= at && at < retry {
			return true
		}
	}
	return false
}
