package workflows

import (
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// childError returns a child's error as the parent's code gets it.
func (m *machine) childError(err error) error {
	e, _ := err.(*Error)
	if e == nil || len(e.Wrapped) == 0 || m.rules() >= replayrules.Defaults07 {
		return err
	}
	return run.ChildError(e, m)
}

// ShowsMatch reports whether the caller may see a match of errors that a change has added. A replay must take the
// branch that the run took before.
func (m *machine) ShowsMatch(change string) bool {
	if m.co.closing.Load() || !onCoroutine() || m.enter().readOnly {
		return true
	}
	return m.adopts(change)
}
