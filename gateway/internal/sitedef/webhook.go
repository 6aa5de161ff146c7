package sitedef

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/secrets"
	"github.com/edri-io/edri/internal/format/webhook"
)

// maxRemember is the longest time for which a cluster keeps an idempotency key.
const maxRemember = 7 * 24 * time.Hour

// Webhook has the options of a route that receives signed webhooks.
type Webhook struct {
	Sender       string // the name of its scheme
	Secret       string
	Type, Stream Placeholders
	Remember     time.Duration // how long an id is known
}

// isWebhook reports whether a route has the option webhook. Such a route has options of its own.
func isWebhook(m member) bool {
	silent := reader{faults: new(Faults)}
	return slices.ContainsFunc(silent.members(m.value), func(option member) bool { return option.name == "webhook" })
}

func (l *loader) parseWebhook(r reader, made *Route, of member) {
	w := &Webhook{Remember: maxRemember}
	made.Webhook = w
	made.Open = true // the signature takes the place of the guard
	for _, m := range r.members(of.value, "webhook", "secret", "type", "stream", "raw", "remember") {
		switch m.name {
		case "webhook":
			w.Sender = m.value.Value
			if _, ok := webhook.Schemes[w.Sender]; !ok {
				r.fault(m.line, "webhook must be one of %s", strings.Join(slices.Sorted(maps.Keys(webhook.Schemes)), ", "))
			}
		case "secret":
			w.Secret = m.value.Value
		case "type":
			w.Type = *r.placeholders(m)
		case "stream":
			w.Stream = *r.placeholders(m)
		case "raw":
			made.Raw = r.flag(m)
		case "remember":
			w.Remember = r.duration(m, maxRemember)
		}
	}
	if w.Type.Text == "" {
		w.Type = r.parsePlaceholders(of, w.Sender+".{type}")
	}
	if w.Stream.Text == "" {
		w.Stream = r.parsePlaceholders(of, w.Sender)
	}
	for _, text := range l.webhookFaults(made) {
		r.fault(of.line, "%s: %s", of.name, text)
	}
}

func (l *loader) webhookFaults(rt *Route) (faults []string) {
	w := rt.Webhook
	if rt.Method != http.MethodPost || len(rt.Wildcards) > 0 {
		faults = append(faults, "webhook needs the method POST and a path without placeholders, because no signature covers the path")
	}
	if l.site.Name == Unnamed {
		faults = append(faults, "webhook needs a site with a name, such as name: shop, to keep its ids apart from those of other sites")
	}
	if err := secrets.CheckName(w.Secret); err != nil {
		faults = append(faults, "webhook needs a secret: "+err.Error())
	}
	if err := event.CheckUnreserved(w.Stream.Text, w.Type.Text); err != nil {
		faults = append(faults, event.AsError(err).Message)
	}
	for _, name := range slices.Concat(w.Type.names, w.Stream.names) {
		if name != "type" && name != "id" {
			faults = append(faults, "{"+name+"} is unknown; a webhook has {type} and {id}")
		}
	}
	return faults
}
