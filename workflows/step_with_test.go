package workflows

import (
	"context"
	"log/slog"
	"strings"
	"testing"
)

func TestWithWarnsOnceOfEachDroppedOption(t *testing.T) {
	var logged strings.Builder
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&logged, nil)))
	pay := NewStep("pay", func(context.Context, int) (int, error) { return 0, nil }, StepOptions{Retry: Retry{Attempts: 1}, Queue: &Queue{}})
	pay.WithKey("k").With(StepOptions{}).With(StepOptions{StartToClose: 1})
	if logged.Len() > 0 {
		t.Fatalf("a deliberate change was warned of: %s", &logged)
	}
	pay.With(StepOptions{StartToClose: 1})
	pay.With(StepOptions{StartToClose: 2})
	for _, want := range []string{"step=pay option=Retry", "step=pay option=Queue"} {
		if strings.Count(logged.String(), want) != 1 {
			t.Errorf("want %q once in: %s", want, &logged)
		}
	}
}
