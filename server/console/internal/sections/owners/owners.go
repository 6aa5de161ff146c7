package owners

import (
	"net/url"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

// refuse stands for client.RefuseOpenRuns in the dialog.
const refuse = "refuse"

// Add adds the section's page and action to a catalog.
func Add(catalog *ui.Catalog) {
	catalog.AddPage(ui.Page{Path: "owners", Template: "owners", Section: "owners", Load: load})
	catalog.AddAction(ui.Action{
		Name: "owner.erase", Label: "Erase", Destructive: true, Needs: ui.Needs(core.Erase, core.Streams),
		Ask: ask, Command: command, Do: erase,
	})
}

// page has no Name until the user has searched.
type page struct {
	Name    string
	Invalid error
	Counts  [][2]string
	// Unreached has the places of the receipt, or else those that an erasure would not reach now.
	Unreached []string

	Erasure *client.OwnerErasure
	State   string
	Status  show.Status
	Erased  [][2]string
}

func load(v *ui.Visit) (any, error) {
	p := &page{Name: strings.TrimSpace(v.Params.Get("name"))}
	if p.Name == "" {
		return p, nil
	}
	v.Title = p.Name
	report, err := v.Client.Owner(p.Name).Show(v.Ctx)
	if event.CodeOf(err) == event.CodeInvalid {
		p.Invalid = err
		return p, nil
	}
	if err != nil {
		return nil, err
	}
	// The search is costly, so the page is refreshed often only during an erasure.
	v.Still = report.Erasure == nil || report.Erasure.Done()
	p.Counts = explain.OwnerCounts(report.Counts)
	unreached := report.Unreached
	if e := report.Erasure; e != nil {
		p.Erasure, p.State, p.Status, p.Erased = e, explain.OwnerErasure(*e), statusOf(*e), explain.OwnerCounts(e.Counts)
		if e.Done() && report.Counts == (client.OwnerCounts{}) {
			unreached = e.Unreached
		}
	}
	for _, line := range explain.Unreached(unreached) {
		p.Unreached = append(p.Unreached, strings.TrimPrefix(line, "not reached: "))
	}
	return p, nil
}

func statusOf(e client.OwnerErasure) show.Status {
	switch {
	case e.Done():
		return show.Status{Text: "done", Tone: "good"}
	case e.Blocked != "":
		return show.Status{Text: "blocked", Tone: "warn"}
	}
	return show.Status{Text: "erasing", Tone: "busy"}
}

func ask(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
	return ui.Dialog{
		Title: "Erase " + a.Get("name"), Harmful: true, Retype: a.Get("name"),
		Text: "All data of this owner is deleted, and erased from the disks of all nodes. You cannot stop or undo this.",
		Fields: []ui.Field{{
			Name: "open-runs", Label: "Open runs", Hint: "with refuse, nothing is deleted if a run is open",
			Options: []string{refuse, string(client.CancelOpenRuns), string(client.TerminateOpenRuns)},
		}},
	}, nil
}

func openRuns(a url.Values) client.OpenRuns {
	if a.Get("open-runs") == refuse {
		return client.RefuseOpenRuns
	}
	return client.OpenRuns(a.Get("open-runs"))
}

func command(a url.Values) string {
	line := shell.Edri("owner erase", a.Get("name")).String()
	if open := openRuns(a); open == client.CancelOpenRuns || open == client.TerminateOpenRuns {
		line = shell.Edri("owner erase --"+string(open), a.Get("name")).String()
	}
	return line
}

func erase(v *ui.Visit, a url.Values) (ui.Outcome, error) {
	_, err := v.Client.Owner(a.Get("name")).StartErasure(v.Ctx, openRuns(a))
	return ui.Outcome{Text: "The erasure of " + a.Get("name") + " has started."}, err
}
