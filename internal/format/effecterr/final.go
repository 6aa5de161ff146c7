package effecterr

import (
	"errors"
	"slices"

	"github.com/edri-io/edri/event"
)

// IsFinal reports whether the work must not be retried after the cluster has refused its effects with err.
//
// A revision conflict in the same commit wins, because the work has read outdated state, and may decide otherwise now.
func IsFinal(err error) bool {
	refusal, ok := errors.AsType[*event.Error](err)
	if !ok {
		return false
	}
	codes := []event.Code{refusal.Code}
	for _, v := range refusal.Violations {
		codes = append(codes, v.Err.Code)
	}
	isFinal := func(code event.Code) bool { return code == event.CodeExists || code == event.CodeIDConflict }
	return slices.ContainsFunc(codes, isFinal) && !slices.Contains(codes, event.CodeRevisionConflict)
}
