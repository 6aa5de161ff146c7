package explain

import (
	"time"

	"github.com/edri-io/edri/event"
)

// Restart is a retry or a reset, by which a new run took over the history of an earlier one.
type Restart struct {
	Verb string // "retried" or "reset"
	By   string // the principal; empty: unknown
	At   time.Time
	From string // the earlier run's number
}

// String returns words such as "retried by oidc/ann".
func (r *Restart) String() string {
	if r.By == "" {
		return r.Verb
	}
	return r.Verb + " by " + r.By
}

// noteRestart describes the newest item, which the event of a reset has made.
func (t *Timeline) noteRestart(d *told, e *event.Recorded) {
	t.Restart = &Restart{Verb: "reset", By: e.Actor, At: e.Time, From: d.From}
	item := &t.Items[len(t.Items)-1]
	item.Restart = t.Restart
	if d.Retry || len(d.Failures) > 0 { // below feature level 5, only the failures tell a retry
		t.Restart.Verb = "retried"
		item.Kind = "retry"
		item.State = t.Restart.String()
	}
}
