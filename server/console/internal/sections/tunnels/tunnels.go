package tunnels

import (
	"cmp"
	"net/url"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

// Add adds the section's pages and actions to a catalog.
func Add(catalog *ui.Catalog) {
	catalog.AddPage(ui.Page{Path: "tunnels", Template: "tunnels", Section: "tunnels", Load: loadTunnels})
	catalog.AddPage(ui.Page{Path: "tunnel", Template: "tunnel", Section: "tunnels", Load: loadTunnel})
	catalog.AddAction(ui.Action{
		Name: "tunnel.close", Label: "Close", Destructive: true,
		// Before its first handler, a tunnel belongs to any subscription.
		Needs: func(a url.Values) []core.Right {
			return ui.Rights(core.Control, core.Subscriptions, cmp.Or(a.Get("subscription"), "*"))
		},
		Ask: func(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
			return ui.Dialog{
				Title: "Close tunnel " + a.Get("id"), Text: "Its caller and its handler get the error broken. No other handler gets the tunnel.", Harmful: true,
				Fields: []ui.Field{{Name: "reason", Label: "Reason", Hint: "Both ends get it with the error."}},
			}, nil
		},
		Command: func(a url.Values) string {
			return shell.Edri("tunnel close", a.Get("id")).Flag("reason", a.Get("reason")).String()
		},
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			id, err := ui.NumberOf(a, "id")
			if err == nil {
				err = v.Client.CloseTunnel(v.Ctx, event.Position(id), a.Get("reason"))
			}
			return ui.Outcome{Text: "Closed tunnel " + show.Number(id) + "."}, err
		},
	})
}

// tunnelRow is a tunnel with its state in words.
type tunnelRow struct {
	client.TunnelInfo
	Status              show.Status
	Kind, Input, Output string
}

func newTunnelRow(t client.TunnelInfo) tunnelRow {
	tone := map[string]string{"waiting": "warn", "attached": "good"}[t.State]
	if t.Err != nil {
		tone = "bad"
	}
	return tunnelRow{t, show.Status{Text: t.State, Tone: tone}, explain.TunnelKind(t), explain.DirectionText(t.In), explain.DirectionText(t.Out)}
}

var tunnelListing = ui.Listing[tunnelRow]{
	Noun:      "tunnel",
	Cursor:    func(r tunnelRow) string { return r.ID.String() },
	Time:      func(r tunnelRow) time.Time { return r.Opened },
	TimeLabel: "Opened",
	Columns: []ui.Column[tunnelRow]{
		ui.ByValue("opened", func(r tunnelRow) event.Position { return r.ID }),
		ui.ByValue("type", func(r tunnelRow) string { return r.Type }),
		ui.ByValue("state", func(r tunnelRow) string { return r.State }),
	},
}

func loadTunnels(v *ui.Visit) (any, error) {
	after, err := ui.NumberOf(v.Params, "after")
	if err != nil {
		return nil, err
	}
	tunnels, more, err := ui.Take(v.Client.TunnelsAfter(v.Ctx, event.Position(after), v.Params.Get("ended") != ""), ui.ListWindow)
	return tunnelListing.Page(v, ui.RowsOf(tunnels, newTunnelRow), more), err
}

func loadTunnel(v *ui.Visit) (any, error) {
	id, err := ui.NumberOf(v.Params, "id")
	if err != nil {
		return nil, err
	}
	v.Title = "Tunnel " + show.Number(id)
	t, err := v.Client.TunnelInfo(v.Ctx, event.Position(id))
	return newTunnelRow(t), err
}
