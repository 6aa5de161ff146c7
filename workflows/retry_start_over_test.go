package workflows_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edri-io/edri/workflows"
)

func TestARefusedRetryDoesNotNameACompensationAsRepeatedWork(t *testing.T) {
	var bank keyedBank
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		w.wait("r")
		if got := fmt.Sprint(w.Retry("r")); !strings.Contains(got, "so the step wire would run again") {
			t.Errorf("the refusal is %q", got)
		}
	}, shop(func(ctx workflows.Context) error {
		workflows.Compensate(ctx, func(ctx workflows.Context) error { return bank.execute(ctx, "refund", "a") })
		return bank.execute(ctx, "final.wire", "b")
	}))
}
