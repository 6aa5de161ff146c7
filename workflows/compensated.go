package workflows

// undoScope finds the first work that a run's compensations are meant to undo, for EndRecord.CompensatedFrom.
//
// The code does not say that. But it registers a compensation right after its work, or right before it. So the scope
// begins with the last work before the first registration. Calls that overlap in time count as one group of work.
type undoScope struct {
	group      uint64 // the number of the first call in the latest group
	from       uint64 // the value of group when the code was last called, until the first registration
	registered bool
}

// beginCall is called before the code gets new inputs. An SDK reports a registration only after the commands of its
// turn, so the work that the code begins in this call does not count.
func (u *undoScope) beginCall() {
	if !u.registered {
		u.from = u.group
	}
}

// opened is called for a new operation, with the other operations that are open.
func (u *undoScope) opened(o *op, others map[uint64]*op) {
	if u.registered || !o.kind.takesEffect() {
		return
	}
	for _, other := range others {
		if other.kind.takesEffect() {
			return
		}
	}
	u.group = o.seq
}

// takesEffect reports whether such an operation can change something outside its run.
func (k opKind) takesEffect() bool {
	return k == opStep || k == opRequest || k == opChild || k == opSend
}
