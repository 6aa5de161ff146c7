package gateway

import (
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/internal/format/webhook"
)

const (
	// refusalInterval is how often the log tells of one route's refusals with one status. Anybody can cause them.
	refusalInterval = time.Minute
	// refusalsForAlarm is how many webhooks in a row a route refuses before it raises an alarm.
	refusalsForAlarm = 3
	// refusalAlarmTime is how long an alarm lasts after the last refusal. The sender or the route may be gone.
	refusalAlarmTime = time.Hour
	// webhookAlarm and a route's pattern are the subject of its alarm.
	webhookAlarm = "webhooks of "
)

// Alarms gets the faults of a gateway that need a person. A node implements it.
type Alarms interface {
	// Alarm raises the alarm of a subject, or replaces its text.
	Alarm(subject, text string)
	// ClearAlarm ends the alarm of a subject, if there is one.
	ClearAlarm(subject string)
}

// noteRefusal also logs the sender's mistakes, because no person sees the answer to a webhook.
func (h webhookReceiver) noteRefusal(rt *sitedef.Route, status int, err error) {
	topic := fmt.Sprint(rt.Pattern(), " ", status)
	last, ok := h.refusals.Load(topic)
	if !ok || time.Since(last.(time.Time)) >= refusalInterval || status >= http.StatusInternalServerError {
		h.refusals.Store(topic, time.Now())
		h.logger.Warn("a webhook was not accepted", "request", h.id, "route", rt.Pattern(), "status", status, "error", err)
	}
	if webhook.Schemes[rt.Webhook.Sender].Recognizes(h.r.Header) {
		h.webhookAlarms.refused(rt.Pattern(), status)
	}
}

// webhookAlarms raises an alarm for each route that keeps refusing webhooks.
type webhookAlarms struct {
	alarms Alarms // nil: none are raised

	mu     sync.Mutex
	routes map[string]refusedWebhooks // by pattern
}

// refusedWebhooks are those since a route last accepted one.
type refusedWebhooks struct {
	count  int
	expiry *time.Timer // ends the alarm; nil: none was raised
}

func newWebhookAlarms(alarms Alarms) *webhookAlarms {
	return &webhookAlarms{alarms: alarms, routes: map[string]refusedWebhooks{}}
}

// refused counts a refusal. The alarm quotes nothing of the request, which anybody can send.
func (a *webhookAlarms) refused(route string, status int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	r := a.routes[route]
	r.count++
	if r.count >= refusalsForAlarm && a.alarms != nil {
		advice := "the gateway's log says why"
		if status == http.StatusUnauthorized {
			advice = "compare its secret and the clock with the sender's"
		}
		a.alarms.Alarm(webhookAlarm+route, fmt.Sprintf("the gateway's route %s refuses webhooks with %d: %s; then let the sender repeat them", route, status, advice))
		if r.expiry != nil {
			r.expiry.Stop()
		}
		r.expiry = time.AfterFunc(refusalAlarmTime, func() { a.alarms.ClearAlarm(webhookAlarm + route) })
	}
	a.routes[route] = r
}

func (a *webhookAlarms) accepted(route string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.clearLocked(route)
}

func (a *webhookAlarms) clearAll() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for route := range a.routes {
		a.clearLocked(route)
	}
}

func (a *webhookAlarms) clearLocked(route string) {
	if expiry := a.routes[route].expiry; expiry != nil {
		expiry.Stop()
		a.alarms.ClearAlarm(webhookAlarm + route)
	}
	delete(a.routes, route)
}
