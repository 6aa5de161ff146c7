package gateway

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/internal/format/spans"
)

// incoming is a client's request to one version of the site. It can call the cluster, but cannot answer the client.
type incoming struct {
	*servedSite
	r      *http.Request
	id     string
	prefix string // see prefixOf
	user   *User  // nil: anonymous

	ctx    context.Context // see context
	cancel context.CancelFunc
}

// context returns the context for calls to the cluster. It ends limits.AnswerTime after its first use, or
// when the client leaves. Answers from memory never call it, and so need no timer.
func (in *incoming) context() context.Context {
	if in.ctx == nil {
		in.ctx, in.cancel = context.WithTimeout(in.r.Context(), limits.AnswerTime)
	}
	return in.ctx
}

// restartTimer gives the next calls to the cluster a full limits.AnswerTime.
func (in *incoming) restartTimer() {
	in.stopTimer()
	in.ctx, in.cancel = nil, nil
}

// stopTimer releases the context.
func (in *incoming) stopTimer() {
	if in.cancel != nil {
		in.cancel()
	}
}

// event returns an event that belongs to the client's trace.
func (in *incoming) event(id string, t *eventdata.Type, data json.RawMessage) event.Event {
	e := event.Event{ID: id, Source: "/" + url.PathEscape(in.site.Name), Type: t.Name, DataContentType: headers.ContentJSON, Data: data}
	if !spans.On() { // else package client gives it the request's span
		spans.OfHeader(in.r.Header).Set(&e)
	}
	return e
}
