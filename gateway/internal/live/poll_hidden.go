package live

import (
	"context"
	"reflect"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/base/warnings"
)

// pollInterval is how often the hub refreshes pages whose changes it cannot see.
const pollInterval = FreshTime / 2

// poller is a watcher that can read its data again without an event. The hub holds its lock during the call.
type poller interface {
	mayHaveChanged(now ID)
}

// pollHidden is the goroutine that refreshes the watchers of hidden channels. The cluster omits events that the
// hub's role may not read, without an error. For example, a role that may read only some keys of a bucket sees none
// of the bucket's events.
func (h *Hub) pollHidden() {
	reporter := warnings.Reporter{Logger: h.cfg.Logger}
	hasHidden := false
	for timing.Sleep(h.ctx, pollInterval) == nil {
		h.mu.Lock()
		identity, isIdle := h.identity, len(h.index.watchers) == 0
		h.mu.Unlock()
		if isIdle && !hasHidden {
			continue
		}
		ctx, cancel := context.WithTimeout(h.ctx, FreshTime)
		if current, err := h.cfg.Client.Identity(ctx); err == nil { // the tail logs an outage
			identity = &current
		}
		cancel()
		for source := range h.refreshHidden(identity) {
			hasHidden = true
			reporter.Once(source).Warn(warnings.HiddenStream, "the gateway's role may not read a stream that a route follows: its events are omitted, and pages are polled and not cached", "stream", source)
		}
	}
}

// refreshHidden adopts an identity, and refreshes the watchers of channels that are hidden from it or from the
// previous identity. It returns the sources of these channels.
func (h *Hub) refreshHidden(identity *client.Identity) map[string]bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	sources := map[string]bool{}
	for path, watchers := range h.index.watchers {
		c := Channel{path}
		if !c.isHiddenFrom(identity) && !c.isHiddenFrom(h.identity) {
			continue
		}
		sources[c.source()] = true
		h.poll(watchers)
	}
	if h.identity != nil && !reflect.DeepEqual(h.identity, identity) {
		h.memory.restart(h.memory.to) // it may lack events that were hidden until now
	}
	h.identity = identity
	return sources
}

// poll has watchers read their data again. The caller holds mu.
func (h *Hub) poll(watchers map[watcher]struct{}) {
	for w := range watchers {
		if p, ok := w.(poller); ok {
			p.mayHaveChanged(h.now())
		}
	}
}

func (h *Hub) hidesAny(channels []Channel) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.ContainsFunc(channels, func(c Channel) bool { return c.isHiddenFrom(h.identity) })
}

// isHiddenFrom reports whether an identity may not read the channel's stream, by the rules of access.Rights.Allows.
func (c Channel) isHiddenFrom(identity *client.Identity) bool {
	if identity == nil || identity.Everything {
		return false
	}
	object := "streams"
	name, _, _ := strings.Cut(c.path, end)
	if bucket, ok := strings.CutPrefix(name, event.KeyStreamPrefix); ok {
		object, name = "keys", bucket+"/*"
	} else if strings.HasPrefix(name, event.RunStreamPrefix) {
		object, name = "workflows", "*"
	}
	matches := func(pattern string) bool {
		prefix, isPrefix := strings.CutSuffix(pattern, "*")
		return pattern == name || isPrefix && strings.HasPrefix(name, prefix)
	}
	return !slices.ContainsFunc(identity.Grants, func(g client.Grant) bool {
		return slices.Contains(g.May, "read") && slices.ContainsFunc(g.Names[object], matches)
	})
}
