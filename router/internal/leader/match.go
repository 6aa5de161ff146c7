package leader

import (
	"iter"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/router/internal/views"
)

// matcher finds the subscriptions that select an event. Subscriptions whose filter requires one exact type are indexed
// by that type. All others are tested one by one.
type matcher struct {
	byType map[string][]*queue
	others []*queue
}

func (m *matcher) add(q *queue) {
	typ, ok := exactType(&q.Config.Filter)
	if !ok {
		m.others = append(m.others, q)
		return
	}
	if m.byType == nil {
		m.byType = map[string][]*queue{}
	}
	m.byType[typ] = append(m.byType[typ], q)
}

func (m *matcher) remove(q *queue) {
	m.others = without(m.others, q)
	for typ, list := range m.byType {
		if list = without(list, q); len(list) == 0 {
			delete(m.byType, typ)
		} else {
			m.byType[typ] = list
		}
	}
}

func without(list []*queue, q *queue) []*queue {
	for i, other := range list {
		if other == q {
			return append(list[:i:i], list[i+1:]...)
		}
	}
	return list
}

// matching yields each subscription that selects the given event.
func (m *matcher) matching(h *event.Header, stream string, stamp int64) iter.Seq[*queue] {
	return func(yield func(*queue) bool) {
		var cache filter.Cache
		// A nested loop over m.candidates would move h to the heap, which costs an allocation for each delivery.
		for _, list := range [...][]*queue{m.byType[string(h.Type)], m.others} {
			for _, q := range list {
				if views.Matches(&q.Subscription, h, stream, stamp, &cache) && !yield(q) {
					return
				}
			}
		}
	}
}

// candidates yields each subscription that may select the event, judging only by the event's type.
func (m *matcher) candidates(h *event.Header) iter.Seq[*queue] {
	return func(yield func(*queue) bool) {
		for _, list := range [...][]*queue{m.byType[string(h.Type)], m.others} {
			for _, q := range list {
				if !yield(q) {
					return
				}
			}
		}
	}
}

// exactType returns the event type that a filter requires, or false if it does not require one exact type.
func exactType(f *event.Filter) (string, bool) {
	if typ, ok := f.Exact["type"]; ok {
		return typ, true
	}
	for i := range f.All {
		if typ, ok := exactType(&f.All[i]); ok {
			return typ, true
		}
	}
	return "", false
}
