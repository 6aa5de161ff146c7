package workflow

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/workflows"
)

func TestOnlyAYesTakesARisk(t *testing.T) {
	for answer, takes := range map[string]bool{"y\n": true, "Yes\r\n": true, "\n": false, "no\n": false, "": false} {
		var asked strings.Builder
		a := &app.App{Stdin: strings.NewReader(answer), Stderr: &asked}
		err := askToTake(t.Context(), a, []workflows.Risk{{Kind: workflows.RiskUndone, Why: "it was refunded"}})
		if (err == nil) != takes || !strings.Contains(asked.String(), "risk undone: it was refunded") {
			t.Errorf("the answer %q to %q gives %v", answer, &asked, err)
		}
	}
}
