package machine

// A run may ask for any number of steps, but only maxSteps are in progress at a time. The others wait in
// the order in which the workflow's code asked for them. When a step has its result, the next step starts.
// This depends only on the inputs, so each replay has the same order.
//
// In earlier versions of this package, a run had up to maxOpen steps under way, and a further step failed. A replay
// must know which behaviour applies. So the run records a version (changeSteps) when a step first has to wait, as
// workflow code does with Version.

// changeSteps names the change of behaviour (see Version) that makes steps beyond maxSteps wait.
const changeSteps = "edri.steps"

// stepLimit tracks the steps of a run that are in progress, and the steps that wait because of maxSteps.
type stepLimit struct {
	begun   int // number of steps that have started and have no result yet
	waiting int
	queue   []*Op // the waiting steps; may also contain steps that no longer wait
}

// openNow returns the number of operations that count toward maxOpen.
func (s *stepStates) openNow() int { return len(s.ops.open) - s.stepLimit.waiting }

// mustWait reports whether a new step must wait for other steps to finish. It never waits if no step is in
// progress, because the other open operations may never end.
func (s *stepStates) mustWait() bool {
	return !s.hasRoomForStep() && s.stepLimit.begun > 0 && s.recorder.version(changeSteps, 0, 1) == 1
}

func (s *stepStates) hasRoomForStep() bool {
	return s.stepLimit.begun < maxSteps && s.openNow() < maxOpen
}

// queueOrBegin starts a new step, or queues it if it must wait.
func (s *stepStates) queueOrBegin(o *Op) {
	if o.state == opQueued {
		s.stepLimit.queue = append(s.stepLimit.queue, o)
		return
	}
	s.beginFirst(o)
}

// beginFirst starts the first attempt of a step.
func (s *stepStates) beginFirst(o *Op) {
	if o.state == opQueued {
		s.stepLimit.waiting--
	}
	s.stepLimit.begun++
	s.calls.identifyStep(o)
	o.begun = true
	o.attempt = 1
	o.startTotalTimeout()
	s.begin(o)
}

// startQueuedSteps is called when an operation is done. It starts as many queued steps as the limits now allow.
func (s *stepStates) startQueuedSteps(o *Op) {
	if o.state == opQueued {
		s.stepLimit.waiting--
	}
	if o.begun {
		s.stepLimit.begun--
	}
	for q := &s.stepLimit.queue; len(*q) > 0 && s.hasRoomForStep(); {
		next := (*q)[0]
		*q = (*q)[1:]
		// Skip steps that no longer wait, or that are about to be canceled.
		if next.state == opQueued && !next.done && next.scope.err == nil {
			s.beginFirst(next)
		}
	}
}
