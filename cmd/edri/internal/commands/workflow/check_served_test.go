package workflow

import "testing"

// Such a program may have dropped the only version that runs use. The check must not take its runs for a stranger's.
func TestOnlyServedRefusesAProgramThatDoesNotTellItsWorkflows(t *testing.T) {
	t.Parallel()
	if _, err := newOtherWorkflows(t.TempDir(), true); err == nil {
		t.Error("got no error with --only-served")
	}
	if _, err := newOtherWorkflows(t.TempDir(), false); err != nil {
		t.Errorf("got %v without --only-served", err)
	}
}
