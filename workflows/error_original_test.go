package workflows_test

import (
	"errors"
	"io/fs"
	"testing"

	"github.com/edri-io/edri/workflows"
)

func TestTheErrorOfACoroutineKeepsItsIdentity(t *testing.T) {
	var bank keyedBank
	flow := shop(func(ctx workflows.Context) error {
		_, err := workflows.Go(ctx, func(workflows.Context) (int, error) {
			return 0, &fs.PathError{Path: "as", Err: fs.ErrNotExist}
		}).Get(ctx)
		if errors.Is(err, fs.ErrNotExist) {
			bank.pay(ctx, "is")
		}
		if e, ok := errors.AsType[*fs.PathError](err); ok {
			bank.pay(ctx, e.Path)
		}
		return bank.chargeAll(ctx, "last")
	})
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		completed[int](w, "r")
		bank.has(w.T, "as is last")
		w.succeeds(workflows.Check(flow, w.eventsOfRun("r")))

		// A history in which the error did not match still replays.
		w.replaceCode(bank.shop("last"))
		w.start("shop", "old", nil)
		completed[int](w, "old")
		w.succeeds(workflows.Check(flow, w.eventsOfRun("old")))
	}, flow)
}
