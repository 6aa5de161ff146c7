package frames

import "cmp"

// Place says where in a kept tunnel a handler commits. No two commits of one tunnel have the same place,
// unless a restore has lost one of them.
type Place struct {
	// Mark has the input that is handled. It has the output too, until the attempt has handled input.
	Mark Mark
	// Count numbers the commits at the mark.
	Count uint64
}

// NextPlace returns the place for a Commit of the input up to a number and of so many messages. There is none
// in a live tunnel, nor at the mark where the attempt has begun: earlier attempts may have committed there.
func (e *End) NextPlace(through uint64, messages int) (p Place, ok bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	at := Mark{Read: e.markLocked(through, &e.out.sent).Read}
	if at.Read <= e.cfg.Mark.Read {
		at.Frames = e.out.sent.Frames + uint64(max(messages-len(e.earlier.left()), 0)) // a repeated reply adds no frame
	}
	last := &e.commit.place
	switch cmp.Or(cmp.Compare(at.Read, last.Mark.Read), cmp.Compare(at.Frames, last.Mark.Frames)) {
	case -1:
		return Place{}, false // a later commit was refused, and the count here is forgotten
	case 1:
		*last = Place{Mark: at}
	}
	last.Count++
	return *last, e.cfg.Kept && (at.Read > e.cfg.Mark.Read || at.Frames > e.cfg.Mark.Frames)
}
