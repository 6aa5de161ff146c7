package runs

import (
	"net/url"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
)

func addForgottenActions(catalog *ui.Catalog) {
	catalog.AddAction(ui.Action{
		Name: "forgotten.dismiss", Label: "Dismiss", Needs: needsOnRuns(core.Control),
		Command: func(a url.Values) string {
			return shell.Edri("workflow dismiss-forgotten", a.Get("type"), a.Get("runs")).String()
		},
		Ask: func(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
			runs, err := ui.NumberOf(a, "runs")
			return ui.Dialog{
				Title: "Dismiss " + show.Plural(runs, "forgotten failure") + " of " + a.Get("type"),
				Text:  "Nothing else reminds you of these runs. Check their work in your own systems first.",
			}, err
		},
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			runs, err := ui.NumberOf(a, "runs")
			if err != nil {
				return ui.Outcome{}, err
			}
			return ui.Outcome{Text: "Dismissed " + show.Plural(runs, "forgotten failure") + "."}, v.Client.DismissForgottenFailures(v.Ctx, a.Get("type"), runs)
		},
	})
}
