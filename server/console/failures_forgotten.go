package console

import (
	"net/url"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/shell"
)

func addForgottenActions(catalog *Catalog) {
	catalog.AddAction(action{
		Name: "forgotten.dismiss", Label: "Dismiss", Needs: needsOnRuns(core.Control),
		Command: func(a url.Values) string {
			return shell.Edri("workflow dismiss-forgotten", a.Get("type"), a.Get("runs")).String()
		},
		Ask: func(_ *visit, a url.Values) (dialog, error) {
			runs, err := numberOf(a, "runs")
			return dialog{
				Title: "Dismiss " + plural(runs, "forgotten failure") + " of " + a.Get("type"),
				Text:  "Nothing else reminds you of these runs. Check their work in your own systems first.",
			}, err
		},
		Do: func(v *visit, a url.Values) (outcome, error) {
			runs, err := numberOf(a, "runs")
			if err != nil {
				return outcome{}, err
			}
			return outcome{Text: "Dismissed " + plural(runs, "forgotten failure") + "."}, v.client.DismissForgottenFailures(v.ctx, a.Get("type"), runs)
		},
	})
}
