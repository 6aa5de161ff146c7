package effecterr

import (
	"testing"

	"github.com/edri-io/edri/event"
)

func TestOnlyARefusalThatARetryCouldOutlastIsFinal(t *testing.T) {
	t.Parallel()
	commit := func(codes ...event.Code) error {
		failed := &event.Error{Code: event.CodeCheckFailed}
		for _, code := range codes {
			failed.Violations = append(failed.Violations, event.Violation{Err: &event.Error{Code: code}})
		}
		return failed
	}
	for name, c := range map[string]struct {
		err  error
		want bool
	}{
		"no error":          {nil, false},
		"an open run":       {&event.Error{Code: event.CodeExists}, true},
		"a used id":         {commit(event.CodeNotFound, event.CodeIDConflict), true},
		"a missing run":     {commit(event.CodeNotFound), false},
		"beside a conflict": {commit(event.CodeExists, event.CodeRevisionConflict), false},
	} {
		if got := IsFinal(c.err); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
