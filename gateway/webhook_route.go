package gateway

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

// webhookRoute has the options of a route that receives signed webhooks.
type webhookRoute struct {
	sender      string // the name of its scheme
	secret      string
	typ, stream blanks
	remember    time.Duration // how long an id is known
}

// isWebhook reports whether a route has the option webhook. Such a route has options of its own.
func isWebhook(m member) bool {
	silent := reader{faults: new(fileFaults)}
	return slices.ContainsFunc(silent.members(m.value), func(option member) bool { return option.name == "webhook" })
}

func (l *loader) parseWebhook(r reader, made *route, of member) {
	w := &webhookRoute{remember: maxRemember}
	made.webhook = w
	made.open = true // the signature takes the place of the guard
	for _, m := range r.members(of.value, "webhook", "secret", "type", "stream", "raw", "remember") {
		switch m.name {
		case "webhook":
			w.sender = m.value.Value
			if _, ok := webhook.Schemes[w.sender]; !ok {
				r.fault(m.line, "webhook must be one of %s", strings.Join(slices.Sorted(maps.Keys(webhook.Schemes)), ", "))
			}
		case "secret":
			w.secret = m.value.Value
		case "type":
			w.typ = *r.blanks(m)
		case "stream":
			w.stream = *r.blanks(m)
		case "raw":
			made.raw = r.flag(m)
		case "remember":
			w.remember = r.duration(m, maxRemember)
		}
	}
	if w.typ.text == "" {
		w.typ = r.parseBlanks(of, w.sender+".{type}")
	}
	if w.stream.text == "" {
		w.stream = r.parseBlanks(of, w.sender)
	}
	for _, text := range l.webhookFaults(made) {
		r.fault(of.line, "%s: %s", of.name, text)
	}
}

func (l *loader) webhookFaults(rt *route) (faults []string) {
	w := rt.webhook
	if rt.method != http.MethodPost || len(rt.wildcards) > 0 {
		faults = append(faults, "webhook needs the method POST and a path without placeholders, because no signature covers the path")
	}
	if l.site.name == unnamed {
		faults = append(faults, "webhook needs a site with a name, such as name: shop, to keep its ids apart from those of other sites")
	}
	if err := secrets.CheckName(w.secret); err != nil {
		faults = append(faults, "webhook needs a secret: "+err.Error())
	}
	if err := event.CheckUnreserved(w.stream.text, w.typ.text); err != nil {
		faults = append(faults, event.AsError(err).Message)
	}
	for _, name := range slices.Concat(w.typ.names, w.stream.names) {
		if name != "type" && name != "id" {
			faults = append(faults, "{"+name+"} is unknown; a webhook has {type} and {id}")
		}
	}
	return faults
}

// describe returns the route's operation in OpenAPI.
func (w *webhookRoute) describe(responses object) object {
	return object{
		"summary": "a signed webhook (" + w.sender + ")", "parameters": []any{}, "responses": responses,
		"requestBody": object{"required": true, "content": object{contentJSON: object{"schema": object{"type": "object"}}}},
	}
}
