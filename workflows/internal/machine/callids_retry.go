package machine

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
)

// findShifted lets a step or another call keep its effect id after a retry of the run, even if the history has the
// call under a higher sequence number.
//
// The numbers shift because the retry leaves out the operations with which the code reacted to the failure. Later
// calls of other coroutines then get lower numbers.
func (l *callLog) findShifted(o *Op) {
	if len(l.replay.undone) == 0 {
		return
	}
	c := &l.ids
	known := c.bySeq[o.seq]
	if !l.replay.followsRetriedFailure(known.at) {
		return
	}
	for count := uint64(0); ; count++ {
		hash := ids.Call(c.key, o.data.digest, count)
		if !c.taken[hash] {
			return // no hash matches, so new code has changed the call's input
		}
		for seq := o.seq; seq <= c.highest; seq++ {
			if id := c.bySeq[seq]; id.hash == hash {
				c.bySeq[seq] = known
				c.bySeq[o.seq] = id
				l.inputs.read(seq, known)
				l.inputs.read(o.seq, id)
				return
			}
		}
		for i, id := range c.replaced {
			if id.hash == hash {
				c.replaced[i] = known
				c.bySeq[o.seq] = id
				l.inputs.read(o.seq, id)
				return
			}
		}
	}
}

// forgetReplaced frees the effect id hashes that no call has reused after a retry of the run (c.replaced). It frees
// only hashes that were recorded before the given revision.
func (c *callIDs) forgetReplaced(cut event.Revision) {
	isCut := func(id callID) bool { return id.at < cut }
	for _, id := range c.replaced {
		if isCut(id) {
			delete(c.taken, id.hash)
			clear(c.counts)
		}
	}
	c.replaced = slices.DeleteFunc(c.replaced, isCut)
	for _, id := range c.bySeq { // a later call may be using a hash that was just freed
		c.taken[id.hash] = true
	}
}
