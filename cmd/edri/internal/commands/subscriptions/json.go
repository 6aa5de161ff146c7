package subscriptions

import (
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// subscriptionJSON is a subscription as JSON: its name and filter, its fields, and where it
// stands. Durations are as Go writes them, positions and their numbers are decimal strings.
type subscriptionJSON client.SubscriptionInfo

// MarshalJSON implements json.Marshaler. The object has the members of its parts in their order.
func (s subscriptionJSON) MarshalJSON() ([]byte, error) {
	parts := []any{struct {
		Name   string        `json:"name"`
		Filter event.Filter  `json:"filter"`
		Target *event.Target `json:"target,omitempty"`
	}{s.Name, s.Filter, s.Target}}
	for _, f := range s.Fields() {
		if explain.FieldText(f) != "" {
			parts = append(parts, map[string]any{f.Name: output.FieldJSON(f)})
		}
	}
	parts = append(parts, newStandingJSON(&s))
	var object []byte
	for _, part := range parts {
		text, err := output.AppendJSONLine(nil, part)
		if err != nil {
			return nil, err
		}
		if len(object) > 0 {
			object, text = append(object[:len(object)-1], ','), text[1:]
		}
		object = append(object, text...)
	}
	return object, nil
}

// standingJSON is where a subscription stands.
type standingJSON struct {
	Generation     uint64              `json:"generation,string"`
	Paused         bool                `json:"paused"`
	Note           string              `json:"note,omitempty"`
	Actor          string              `json:"actor,omitempty"`
	PausedBy       string              `json:"paused_by,omitempty"`
	Cursor         event.Position      `json:"cursor,string"`
	Behind         uint64              `json:"behind,string"`
	Pending        int                 `json:"pending"`
	Dead           int                 `json:"dead"`
	OldestPosition event.Position      `json:"oldest_position,omitempty,string"`
	OldestTime     *time.Time          `json:"oldest_time,omitempty"`
	Members        int                 `json:"members"`
	InFlight       int                 `json:"in_flight"`
	Warnings       []string            `json:"warnings,omitempty"`
	Matched        event.Position      `json:"matched,string"`
	Blocked        bool                `json:"blocked"`
	BlockingKey    string              `json:"blocking_key,omitempty"`
	TargetError    string              `json:"target_error,omitempty"`
	LastFailure    *output.AttemptJSON `json:"last_failure,omitempty"`
	LastFailed     event.Position      `json:"last_failed,omitempty,string"`
	Backlog        *backlogJSON        `json:"backlog,omitempty"`
}

// backlogJSON is what a subscription has not done.
type backlogJSON struct {
	Matching int           `json:"matching"`
	More     bool          `json:"more"`
	Pending  []pendingJSON `json:"pending"`
}

type pendingJSON struct {
	Position event.Position      `json:"position,string"`
	Attempts int                 `json:"attempts"`
	Last     *output.AttemptJSON `json:"last,omitempty"`
	Next     *time.Time          `json:"next,omitempty"`
	InFlight bool                `json:"in_flight"`
	Behind   event.Position      `json:"behind,omitempty,string"`
	Held     bool                `json:"held,omitempty"`
}

func newBacklogJSON(b *client.Backlog) *backlogJSON {
	if b == nil {
		return nil
	}
	j := &backlogJSON{Matching: b.Matching, More: b.More, Pending: []pendingJSON{}}
	for _, p := range b.Pending {
		e := pendingJSON{Position: p.Position, Attempts: p.Attempts, InFlight: p.InFlight, Behind: p.Behind, Held: p.Held}
		if p.Attempts > 0 {
			e.Last = &output.AttemptJSON{Time: p.Last.Stamp, Reason: p.Last.Reason}
		}
		if !p.Next.IsZero() {
			e.Next = &p.Next
		}
		j.Pending = append(j.Pending, e)
	}
	return j
}

func newStandingJSON(s *subscriptionJSON) standingJSON {
	j := standingJSON{
		Generation: s.Generation, Paused: s.Paused, Note: s.Note, Actor: s.Actor, PausedBy: s.PausedBy, Cursor: s.Cursor, Behind: s.Behind,
		Pending: s.Pending, Dead: s.Dead, OldestPosition: s.OldestPosition,
		Members: s.Members, InFlight: s.InFlight, Warnings: s.Warnings, TargetError: s.TargetError,
		Matched: s.Matched, Blocked: s.Blocked, BlockingKey: s.BlockingKey, Backlog: newBacklogJSON(s.Backlog),
	}
	if s.LastFailed != 0 {
		j.LastFailure, j.LastFailed = &output.AttemptJSON{Time: s.LastFailure.Stamp, Reason: s.LastFailure.Reason}, s.LastFailed
	}
	if !s.OldestStamp.IsZero() {
		j.OldestTime = &s.OldestStamp
	}
	return j
}
