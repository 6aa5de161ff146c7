package session

import (
	"log/slog"
	"testing"

	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// A query or an assignment that was posted to a run while it went is not lost.
func TestWhatIsPostedToARunThatGoesIsTold(t *testing.T) {
	t.Parallel()
	def := machine.NewDefinition("test", 1, func(machine.Context, struct{}) (int, error) { return 0, nil }, machine.Options{})
	r := newHeldRun(newSession(NewWorker(Config{Log: warnings.Reporter{Logger: slog.Default()}}), nil), def, &run.Assign{Run: run.Run{ID: "r", Number: 1}})
	r.active = true // as if a goroutine were at it
	var done, gone int
	r.post(r.drop)
	r.PostOr(func() { done++ }, func() { gone++ })
	r.post(func() { done++ })
	r.turn()
	if done != 0 || gone != 1 {
		t.Errorf("done %d, gone %d", done, gone)
	}
	if r.post(func() {}) {
		t.Error("a run that is gone took something")
	}
}
