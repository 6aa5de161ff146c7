package console

import (
	"cmp"
	"net/url"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/explain"
)

// addTunnels adds the section's pages and actions to a catalog.
func addTunnels(catalog *Catalog) {
	catalog.AddPage(page{Path: "tunnels", Template: "tunnels", Section: "tunnels", Load: loadTunnels})
	catalog.AddPage(page{Path: "tunnel", Template: "tunnel", Section: "tunnels", Load: loadTunnel})
	catalog.AddAction(action{
		Name: "tunnel.close", Label: "Close", Destructive: true,
		// Before its first handler, a tunnel belongs to any subscription.
		Needs: func(a url.Values) []core.Right {
			return rights(core.Control, core.Subscriptions, cmp.Or(a.Get("subscription"), "*"))
		},
		Ask: func(_ *visit, a url.Values) (dialog, error) {
			return dialog{
				Title: "Close tunnel " + a.Get("id"), Text: "Its caller and its handler get the error broken. No other handler gets the tunnel.", Harmful: true,
				Fields: []field{{Name: "reason", Label: "Reason", Hint: "Both ends get it with the error."}},
			}, nil
		},
		Command: func(a url.Values) string {
			return shell.Edri("tunnel close", a.Get("id")).Flag("reason", a.Get("reason")).String()
		},
		Do: func(v *visit, a url.Values) (outcome, error) {
			id, err := numberOf(a, "id")
			if err == nil {
				err = v.client.CloseTunnel(v.ctx, event.Position(id), a.Get("reason"))
			}
			return outcome{Text: "Closed tunnel " + number(id) + "."}, err
		},
	})
}

// tunnelRow is a tunnel with its state in words.
type tunnelRow struct {
	client.TunnelInfo
	Status              status
	Kind, Input, Output string
}

func newTunnelRow(t client.TunnelInfo) tunnelRow {
	tone := map[string]string{"waiting": "warn", "attached": "good"}[t.State]
	if t.Err != nil {
		tone = "bad"
	}
	return tunnelRow{t, status{t.State, tone}, explain.TunnelKind(t), explain.DirectionText(t.In), explain.DirectionText(t.Out)}
}

var tunnelListing = listing[tunnelRow]{
	noun:      "tunnel",
	cursor:    func(r tunnelRow) string { return r.ID.String() },
	time:      func(r tunnelRow) time.Time { return r.Opened },
	timeLabel: "Opened",
	columns: []column[tunnelRow]{
		byValue("opened", func(r tunnelRow) event.Position { return r.ID }),
		byValue("type", func(r tunnelRow) string { return r.Type }),
		byValue("state", func(r tunnelRow) string { return r.State }),
	},
}

func loadTunnels(v *visit) (any, error) {
	after, err := numberOf(v.query, "after")
	if err != nil {
		return nil, err
	}
	tunnels, more, err := take(v.client.TunnelsAfter(v.ctx, event.Position(after), v.query.Get("ended") != ""), listWindow)
	return tunnelListing.page(v, rowsOf(tunnels, newTunnelRow), more), err
}

func loadTunnel(v *visit) (any, error) {
	id, err := numberOf(v.query, "id")
	if err != nil {
		return nil, err
	}
	v.Title = "Tunnel " + number(id)
	t, err := v.client.TunnelInfo(v.ctx, event.Position(id))
	return newTunnelRow(t), err
}
