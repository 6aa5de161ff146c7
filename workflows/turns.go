package workflows

// A run may ask for any number of steps. Of these maxSteps are under way at a time; the others
// wait, in the order in which they were asked for, and the next one begins when another has its
// result. All of that follows from the inputs alone, so that each replay comes to the same.
//
// Runs of earlier versions of this package had up to maxOpen steps under way, and the next one
// failed. So a run records which rule it follows when a step has to wait for the first time
// (changeSteps), as code does by Version.

// changeSteps is the change by which steps wait for their turn.
const changeSteps = "edri.steps"

// turns are the steps of a run that have begun, and those that wait for it.
type turns struct {
	begun   int // and have no result yet
	waiting int
	queue   []*op // that wait, and some that do no more
}

// openNow is how much of a run counts to its limit.
func (m *machine) openNow() int { return len(m.ops) - m.turns.waiting }

// mustWait reports whether a step that the code asks for has to wait. It does for others only
// that end by themselves: without any step under way nothing might ever make room.
func (m *machine) mustWait() bool {
	return !m.hasTurn() && m.turns.begun > 0 && m.version(changeSteps, 0, 1) == 1
}

func (m *machine) hasTurn() bool { return m.turns.begun < maxSteps && m.openNow() < maxOpen }

// queueOrBegin has a new step begin, now or when its turn comes.
func (m *machine) queueOrBegin(o *op) {
	if o.state == opQueued {
		m.turns.queue = append(m.turns.queue, o)
		return
	}
	m.beginFirst(o)
}

// beginFirst has the first attempt of a step begin.
func (m *machine) beginFirst(o *op) {
	if o.state == opQueued {
		m.turns.waiting--
	}
	m.turns.begun++
	m.identifyStep(o)
	o.begun = true
	o.attempt = 1
	o.limit()
	m.begin(o)
}

// leaveTurn is called when a step, or something else that counts, is done.
func (m *machine) leaveTurn(o *op) {
	if o.state == opQueued {
		m.turns.waiting--
	}
	if o.begun {
		m.turns.begun--
	}
	for q := &m.turns.queue; len(*q) > 0 && m.hasTurn(); {
		next := (*q)[0]
		*q = (*q)[1:]
		if next.state == opQueued && !next.done && next.scope.err == nil { // else it is about to be canceled
			m.beginFirst(next)
		}
	}
}
