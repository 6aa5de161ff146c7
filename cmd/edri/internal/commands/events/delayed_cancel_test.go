package events

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

func TestAnEventThatBecomesDueDoesNotKeepTheOthersFromBeingCanceled(t *testing.T) {
	t.Parallel()
	const listed = 1000
	isDue := func(op client.Op) bool { return reflect.DeepEqual(op, client.CancelWaitingOp("/shop", "r77")) }
	var warnings []string
	commits, committed := 0, 0
	k := &canceler{
		warn: func(messages ...string) { warnings = append(warnings, messages...) },
		commit: func(_ context.Context, ops ...client.Op) (client.Result, error) {
			commits++
			switch {
			case !slices.ContainsFunc(ops, isDue):
				committed += len(ops)
				return client.Result{}, nil
			case len(ops) == 1:
				return client.Result{}, event.Errorf(event.CodeNotFound, "no event waits")
			}
			return client.Result{}, event.Errorf(event.CodeCheckFailed, "no event waits")
		},
	}
	err := k.cancelAll(t.Context(), func(yield func(client.DelayedEvent, error) bool) {
		for n := 0; n < listed && yield(client.DelayedEvent{Event: event.Event{Source: "/shop", ID: fmt.Sprint("r", n)}}, nil); n++ {
		}
	})
	if err != nil || k.canceled != listed-1 || committed != listed-1 || commits > 25 {
		t.Errorf("%d events counted and %d canceled in %d commits, with the error %v", k.canceled, committed, commits, err)
	}
	if len(warnings) != 1 || !strings.Contains(warnings[0], "r77 no longer waits") {
		t.Errorf("got the warnings %q, want one about r77", warnings)
	}
}
