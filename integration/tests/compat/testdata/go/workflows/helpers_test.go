package workflows_test

// The tests of the release's guide take these helpers from files that make compat leaves out.

import (
	"errors"
	"time"

	"github.com/edri-io/edri/workflows"
)

// asLevelOne is named by the tests' setup, but no test of the guide uses it.
var asLevelOne func(workflows.Cluster) workflows.Cluster

func (w *world) blockedBy(id string) (reason, details string) {
	w.Helper()
	time.Sleep(time.Minute) // of virtual time
	r, err := w.Look(id)
	if err != nil || r.Blocked == nil {
		w.Fatalf("run %s is not blocked: %+v, %v", id, r, err)
	}
	return r.Blocked.Reason, string(r.Blocked.Details)
}

func typeOfError(err error) string {
	if e, ok := errors.AsType[*workflows.Error](err); ok {
		return e.Type
	}
	return ""
}
