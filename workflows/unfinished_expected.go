package workflows

import "slices"

// A run that fails with one of Options.ExpectedErrors is not listed for operators as an unresolved failure.
// That must not hide the failure of a parallel step, such as a charge whose answer was lost.

// failedSteps records the order of a run's latest step failures, so that an expected error does not hide another
// failure. A field is 0 if there was no such failure.
type failedSteps struct {
	expected uint64 // the number of the last step that has failed with an expected error
	other    uint64 // the number of the run's latest operation when a step failed in another way
}

func (m *machine) expects(err *Error) bool {
	return slices.Contains(m.def.options.ExpectedErrors, err.Type)
}

// noteStepError is called when a step ends with an error.
func (m *machine) noteStepError(o *op, err error) {
	switch {
	case len(m.def.options.ExpectedErrors) == 0:
	case m.expects(toError(err)):
		m.unfinished.steps.expected = o.seq
	case toError(err).Type != ErrorCanceled || o.hasFailedAttempt():
		m.unfinished.steps.other = m.seq
	}
}

// hasOtherFailure reports whether an expected error (Options.ExpectedErrors) could hide another step's failure.
// That is the case if a step is still being retried. It is also the case if a step failed in another way after the
// code had called the step with the expected error.
func (m *machine) hasOtherFailure() bool {
	for _, o := range m.ops {
		if o.kind == opStep && o.hasFailedAttempt() {
			return true
		}
	}
	steps := m.unfinished.steps
	return steps.expected != 0 && steps.other >= steps.expected
}

func (o *op) hasFailedAttempt() bool { return o.state == opBackoff || o.attempt > 1 }
