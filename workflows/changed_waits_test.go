package workflows_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
)

func TestADeployThatARunIgnoresIsLogged(t *testing.T) {
	waits := func(subject string, durations ...time.Duration) workflows.Defined {
		return shop(func(ctx workflows.Context) error {
			workflows.NextEvent(ctx, workflows.Match{Type: "paid", Values: map[string]string{"subject": subject}})
			for _, d := range durations {
				_ = workflows.Sleep(ctx, d)
			}
			return nil
		})
	}
	var bank keyedBank
	old := waits("a", time.Second, time.Hour)
	for name, c := range map[string]struct {
		old, deployed workflows.Defined
		warnings      int
	}{
		"same code":   {old, old, 0},
		"fired timer": {old, waits("a", 2*time.Second, time.Hour), 0},
		"open timer":  {old, waits("a", time.Second, 9*time.Hour), 1},
		"match":       {old, waits("b", time.Second, time.Hour), 1},
		"input":       {payroll("x |", bank.pay), payroll("y |", bank.pay), 1},
	} {
		t.Run(name, func(t *testing.T) {
			var logged strings.Builder
			inWorldOfRules5(t, func(w *world) {
				w.start("shop", "r", nil)
				time.Sleep(time.Minute)
				w.cfg.Logger = slog.New(slog.NewTextHandler(&logged, nil))
				w.replaceCode(c.deployed)
				time.Sleep(time.Hour)
				completed[int](w, "r")
			}, c.old)
			if got := strings.Count(logged.String(), "code has changed"); got != c.warnings {
				t.Errorf("%d warnings, want %d:\n%s", got, c.warnings, &logged)
			}
		})
	}
}
