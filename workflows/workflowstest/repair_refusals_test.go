package workflowstest_test

import (
	"testing"

	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
	"github.com/edri-io/edri/workflows/internal/hooks"
)

// mailOrApologize reads one signal and mails its text. It compensates if that fails, so its retry must start over.
var mailOrApologize = workflows.Define("order", 1, func(ctx workflows.Context, _ any) (string, error) {
	workflows.Compensate(ctx, func(ctx workflows.Context) error {
		_, err := mail.Do(ctx, "sorry")
		return err
	})
	text, _ := word.Receive(ctx)
	return mail.Do(ctx, text)
})

func TestARefusedRetryNamesEveryRiskThatAcceptWouldCover(t *testing.T) {
	const (
		startsOver = "In a retry, run o can only start over"
		passed     = "has passed 1 unread signal"
		replaced   = "a later run may have done its work"
	)
	inWorld(t, func(w *world) {
		h, ask := hooks.Of(w.Cluster), engine.Retry{Run: "o", Number: w.passWords("bad x"), Preview: true}
		w.passWords("y")
		for accept, texts := range map[workflows.Risks][]string{
			0:                      {startsOver, passed, replaced, "--accept repeat,replaced"},
			workflows.RiskReplaced: {startsOver, passed},
			workflows.RiskRepeat:   {replaced, "--accept repeat,replaced"},
		} {
			ask.Accept = accept
			err := w.refusalOfRetry(ask)
			for _, text := range texts {
				wantRefusal(w, err, text)
			}
		}
		ask.Accept = workflows.RiskRepeat | workflows.RiskReplaced
		w.succeeds(w.refusalOfRetry(ask))

		_, err := w.Start(workflows.Start{ID: "o", Type: "order"})
		w.succeeds(err)
		ask.Accept = 0 // No acceptance helps while a later run is open, so the refusal must not ask for one.
		_, err = h.Engine.PlanRetry(w.Context(), h.Node.View, ask)
		wantRefusal(w, err, "retry it when")
	}, mailOrApologize)
}
