package gateway

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"
	"unicode/utf8"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/receive"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/internal/format/webhook"
)

// untyped stands for the type of a webhook that names none.
const untyped = "event"

// webhookReceiver serves the route of a webhook, which has neither fields nor pages.
type webhookReceiver struct {
	*incoming
	w http.ResponseWriter
}

func (x *exchange) webhooks() webhookReceiver { return webhookReceiver{&x.incoming, x.w} }

// receive stores a signed body as an event, once for each id of the sender.
func (h webhookReceiver) receive(rt *sitedef.Route) error {
	body, err := receive.Body(h.r)
	if err != nil {
		return err
	}
	keys, err := h.keysOf(rt.Webhook)
	if err != nil {
		return event.Errorf(event.CodeUnavailable, "%v", err)
	}
	m, err := webhook.Schemes[rt.Webhook.Sender].Verify(keys, h.r.Header, body, time.Now())
	if err != nil {
		return problems.Refusal{Status: http.StatusUnauthorized, Detail: err.Error()}
	}
	if m.ID == "" {
		return problems.Refusal{Status: http.StatusBadRequest, Detail: "the webhook has no id, so a repeat could not be recognized"}
	}
	e := h.event(m.ID, &eventdata.Type{Name: fillName(rt.Webhook.Type, m)}, body)
	e.Source += (&url.URL{Path: rt.DescribedPath()}).EscapedPath()
	e.DataContentType = headers.ContentBytes
	if !rt.Raw {
		e.DataContentType = mediaOfWebhook(h.r.Header, body)
	}
	if checks := h.site.TypeOf(e.Type).Checks; checks != nil {
		if err := checks.CheckData(e.DataContentType, body); err != nil {
			return problems.Refusal{Status: http.StatusUnprocessableEntity, Detail: err.Error()}
		}
	}
	if err := h.store(fillName(rt.Webhook.Stream, m), e, rt.Webhook.Remember); err != nil {
		return err
	}
	h.webhookAlarms.accepted(rt.Pattern())
	h.w.WriteHeader(http.StatusAccepted)
	return nil
}

func (h webhookReceiver) store(stream string, e event.Event, remember time.Duration) error {
	// The commit goes on if the sender stops waiting, because some senders never retry.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(h.r.Context()), limits.AnswerTime)
	defer cancel()
	h.createBuckets(ctx)
	// The key has no digest of the body, because a sender may render a retry anew.
	once := client.Once{Key: "webhook/" + hex.EncodeToString(digestOf(e.Source, e.ID)), Keep: remember}
	_, err := h.client.Commit(ctx, client.OnceOp(once), client.AppendOp(stream, event.ExpectAny, e))
	if failed := event.AsError(err); failed != nil && len(failed.Violations) == 1 {
		err = failed.Violations[0].Err // why the append failed
	}
	// After the key's time, the deduplication window may still know the id.
	if code := event.CodeOf(err); code == event.CodeExists || code == event.CodeIDConflict {
		h.w.Header().Set(headers.Replayed, "true")
	} else if err != nil {
		return fmt.Errorf("store webhook %q: %w", e.ID, err)
	}
	return nil
}

// fillName returns a webhook's type or stream. It escapes the sender's values, so that they add no slash.
func fillName(name sitedef.Placeholders, m webhook.Message) string {
	values := map[string]string{"id": m.ID, "type": cmp.Or(m.Type, untyped)}
	filled, _ := name.Fill(func(field string) (string, error) { return url.PathEscape(values[field]), nil })
	return filled
}

// mediaOfWebhook lets the body decide whether it is JSON, because no signature covers Content-Type.
func mediaOfWebhook(header http.Header, body []byte) string {
	if json.Valid(body) && utf8.Valid(body) {
		return headers.ContentJSON
	}
	if media := headers.CleanType(header.Get("Content-Type")); !event.IsJSONType(media) {
		return media
	}
	return headers.ContentBytes
}

// keysOf reads a route's secret for each request, so that a new key takes effect at once.
func (h *Handler) keysOf(w *sitedef.Webhook) (webhook.Keys, error) {
	if h.secrets == "" {
		return nil, errors.New("the gateway has no secrets directory; give --secrets, or Options.Secrets in Go")
	}
	secret, err := h.secrets.Read(w.Secret)
	if err != nil {
		return nil, err
	}
	keys, err := webhook.Schemes[w.Sender].Keys(secret)
	if err != nil {
		return nil, fmt.Errorf("secret %s: %w", w.Secret, err)
	}
	return keys, nil
}

// checkSecrets tells the operator of missing secrets before the first webhook comes.
func (s *servedSite) checkSecrets() {
	for _, rt := range s.site.Routes {
		if rt.Webhook == nil {
			continue
		}
		if _, err := s.keysOf(rt.Webhook); err != nil {
			s.logger.Error("a route refuses all webhooks until its secret can be read", "route", rt.Pattern(), "error", err)
		}
	}
}
