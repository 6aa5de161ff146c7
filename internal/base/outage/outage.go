package outage

import (
	"time"

	"github.com/edri-io/edri/event"
)

const (
	// Patience is how long a running node tolerates a failure without a warning. Elections take less time.
	Patience = 5 * time.Second
	// StartPatience is how long a starting node waits for the other nodes without a warning, since they may start later.
	StartPatience = time.Minute
	// Reminder is the time between a node's warnings about the same failure.
	Reminder = 10 * time.Minute
)

// Outage is one uninterrupted failure. The zero value means that nothing fails. It is not safe for concurrent use.
type Outage struct {
	since  time.Time
	warned time.Time
}

// Since returns an outage that began at the given time.
func Since(began time.Time) Outage { return Outage{since: began} }

// Begin starts the outage now, and returns true. If the outage has begun already, Begin only returns false.
func (o *Outage) Begin() bool {
	if !o.since.IsZero() {
		return false
	}
	o.since = time.Now()
	return true
}

// End resets the outage to its zero value.
func (o *Outage) End() { *o = Outage{} }

// Began returns when the outage began, or the zero time if nothing fails.
func (o *Outage) Began() time.Time { return o.since }

// Lasted returns the duration of the outage so far, in whole seconds.
func (o *Outage) Lasted() time.Duration { return time.Since(o.since).Round(time.Second) }

// WarningDue reports whether the caller must log a warning now. The first warning is due when the outage has lasted for
// patience, and each further warning after the interval reminder.
func (o *Outage) WarningDue(patience, reminder time.Duration) bool {
	if o.since.IsZero() || time.Since(o.since) < patience || !o.warned.IsZero() && time.Since(o.warned) < reminder {
		return false
	}
	o.warned = time.Now()
	return true
}

// MayBePlanned reports whether the planned stop of a node or a change of the leader can cause the error.
func MayBePlanned(err error) bool {
	switch event.CodeOf(err) {
	case event.CodeNotLeader, event.CodeUnavailable, event.CodeOutcomeUnknown:
		return true
	}
	return false
}
