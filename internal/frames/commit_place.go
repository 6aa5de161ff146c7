package frames

import "maps"

// Place says where in a kept tunnel a handler commits. No two commits of one tunnel have the same place, unless a
// restore has lost one of them, or they are opening commits of different attempts.
type Place struct {
	// Mark has the input that is handled. It has the output too, until the attempt has handled input. It is zero for
	// an opening commit.
	Mark Mark
	// Count numbers the attempt's commits at the mark.
	Count uint64
}

// IsOpening reports whether the commit comes before its attempt has handled or sent a message. Such a commit does not
// move the mark, so every attempt makes it again.
func (p Place) IsOpening() bool { return p.Mark == Mark{} }

// NextPlace returns the place for a Commit of the input up to a number and of so many messages. The tunnel must be kept.
func (e *End) NextPlace(through uint64, messages int) Place {
	e.mu.Lock()
	defer e.mu.Unlock()
	c, sent := &e.commit, e.out.sent.Frames
	at := Mark{Read: e.markLocked(through, &e.out.sent).Read}
	switch {
	case at.Read > e.cfg.Mark.Read:
	case c.hasReplied || messages > 0:
		at.Frames = sent + uint64(max(messages-len(e.earlier.left()), 0)) // a repeated reply adds no frame
	default:
		at = Mark{}
	}
	// A refused commit leaves the mark where it was, so the count of each place is kept until the mark has passed it.
	maps.DeleteFunc(c.counts, func(m Mark, _ uint64) bool {
		return m != at && m != Mark{} && (m.Read < c.mark.Read || m.Frames != 0 && m.Frames < sent)
	})
	if c.counts == nil {
		c.counts = map[Mark]uint64{}
	}
	c.counts[at]++
	return Place{at, c.counts[at]}
}
