package explain

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

// everyEvent stands for an empty filter.
const everyEvent = "every event"

// SubscriptionSettings says which events a subscription selects, and how it delivers them.
func SubscriptionSettings(s client.SubscriptionInfo) (facts Facts) {
	filter := FormatFilter(s.Filter)
	if filter != everyEvent || s.Where == "" {
		facts.add("filter", filter)
	}
	for _, warning := range s.Warnings {
		facts.add("warning", warning)
	}
	if t := s.Target; t != nil {
		facts.add("target", TargetText(t))
		facts.add("target error", s.TargetError)
		facts.add("secret", t.Secret)
		facts.add("headers", t.Headers)
		if t.Binary {
			facts.add("mode", "binary")
		}
		facts.add("run id", t.RunID)
		facts.add("maker", t.Maker)
	}
	for _, f := range s.Fields() {
		switch f.Name {
		case "description": // stands above
		case "max_hold_age":
			facts.add("max hold", event.FormatDays(s.MaxHoldAge)+", "+event.FormatSize(s.MaxHoldBytes))
		case "max_hold_bytes": // stands beside the age
		case "dead_letter_stream":
			facts.add("dead letters", s.DeadLetterStream)
		default:
			facts.add(strings.ReplaceAll(f.Name, "_", " "), FieldText(f))
		}
	}
	return facts
}

// FieldText returns a field's value for people. It is empty if there is nothing to show.
func FieldText(f event.SubscriptionField) string {
	switch v := f.Value.(type) {
	case *uint32:
		if *v == 0 {
			return ""
		}
	case *int64:
		return event.FormatSize(*v)
	case *time.Duration:
		return event.FormatDays(*v)
	case *[]time.Duration:
		return JoinDurations(*v, ", ")
	}
	return fmt.Sprint(reflect.ValueOf(f.Value).Elem())
}

// FormatFilter is a filter as JSON, or "every event".
func FormatFilter(f event.Filter) string {
	b, err := json.Marshal(f)
	if text := string(b); err == nil && text != "{}" {
		return text
	}
	return everyEvent
}

// PlaceText says which events are delivered after a cursor was set.
func PlaceText(cursor event.Position) string {
	if cursor == 0 {
		return "with the first event"
	}
	return fmt.Sprintf("after position %d", cursor)
}

// TargetText returns a target in a few words, empty for none.
func TargetText(t *event.Target) string {
	switch {
	case t.IsZero():
		return ""
	case t.Push != "":
		return "push " + t.Push
	case t.Signal == "":
		return "start " + t.StartWorkflow
	case t.StartWorkflow == "":
		return "signal " + t.Signal
	}
	return "start " + t.StartWorkflow + " and signal " + t.Signal
}

// PendingState says when a pending event is delivered next. It is empty if the event waits for p.Next.
func PendingState(p client.PendingEvent) string {
	switch {
	case p.Held:
		return fmt.Sprintf("held back by dead letter %d", p.Behind)
	case p.InFlight:
		return "in flight"
	case p.Behind != 0:
		return fmt.Sprintf("after %d of its key", p.Behind)
	case p.Next.IsZero():
		return "now"
	}
	return ""
}

// ParseStart reads the place at which a subscription begins or goes on. The error begins with the text.
func ParseStart(s string) (managers.Start, error) {
	switch s {
	case "first":
		return managers.Start{First: true}, nil
	case "now":
		return managers.Start{Now: true}, nil
	}
	if p, err := strconv.ParseUint(s, 10, 64); err == nil && p > 0 {
		return managers.Start{Position: event.Position(p)}, nil
	}
	if t, err := event.ParsePast(s, time.Now()); err == nil && t.After(time.Unix(0, 0)) {
		return managers.Start{Time: t}, nil
	}
	return managers.Start{}, event.Errorf(event.CodeInvalid, "%q: must be first, now, a position, a time since 1970 such as 2026-12-18 10:00, or how long ago, such as 1d", s)
}

// maxRedrive is how many dead letters one call takes.
const maxRedrive = 1000

// EachThousand repeats a call that takes at most maxRedrive dead letters until none is left, where
// no positions are named.
func EachThousand(positions []event.Position, call func() (int, error)) (count int, err error) {
	for {
		n, err := call()
		count += n
		if err != nil && count > 0 {
			err = fmt.Errorf("after %d dead letters: %w", count, err)
		}
		if err != nil || len(positions) > 0 || n < maxRedrive {
			return count, err
		}
	}
}

// SubscriptionState is how a subscription is in one word.
func SubscriptionState(s client.SubscriptionInfo) string {
	switch {
	case s.Paused:
		return "paused"
	case s.TargetError != "":
		return "down"
	case s.Blocked:
		return "blocked"
	}
	return "active"
}
