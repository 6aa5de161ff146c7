package note

import "github.com/edri-io/edri/event"

// Subscription says that a subscription was created, updated, paused, resumed, moved by a seek, or deleted. The
// dispatcher must read its row again.
type Subscription struct {
	Name  string
	Stamp int64
}

// Advanced tells the leader that a subscription's cursor has moved.
type Advanced struct {
	Generation uint64
	To         event.Position
}

// Lost tells the leader that a subscription has dropped its unfinished events in [from, to], so that retention can
// delete them. The cursor is now at the end of that range or beyond.
type Lost struct {
	Generation uint64
	From, To   event.Position
}

// Deleted tells the leader that a purge or a rule has deleted events that a subscription still needed.
type Deleted struct{ Generation uint64 }

// Forgotten tells the leader that surplus dead letters were deleted. Its fields are the subscription's id, the
// number of these dead letters, and the position of the last.
type Forgotten struct {
	ID    uint64
	Count int
	To    event.Position
}

// Done says that an event is acknowledged, skipped, or in the dead letters.
type Done struct {
	Generation uint64
	Position   event.Position
	Verb       int // how the attempt ended, such as routerop.VerbAck; routerop.VerbLost if the member reported nothing
	Dead       bool
	Barrier    uint64 // the hash of the ordering key that the dead letter blocks, or 0
}

// Skipped tells the leader that an operator has skipped an event. A Done for the same event follows.
type Skipped struct {
	Generation uint64
	Position   event.Position
}

// Waiting tells the leader that an attempt has failed, and when the retry is due. The time 0 means at once.
type Waiting struct {
	Generation uint64
	Position   event.Position
	Attempts   int // the number of failed attempts
	Due        int64
	Verb       int // routerop.VerbNak if the member reported the failure, routerop.VerbLost if it reported nothing
}

// Ready tells the leader that an event can be delivered, because its retry delay is over or it was redriven.
type Ready struct {
	Generation uint64
	Position   event.Position
	Key        uint64 // the hash of the ordering key that the event blocked as a dead letter, or 0
}

// Returned tells the leader that an event is pending again, because another state machine has called HandBack. It
// includes the number of failed attempts.
type Returned struct {
	Generation uint64
	Position   event.Position
	Attempts   int
}

// Dismissed says that a dead letter no longer holds back the events of its ordering key.
type Dismissed struct {
	Generation uint64
	Position   event.Position
}

// Unanswered says that a subscription has given up on a request whose caller is still waiting.
type Unanswered struct{ Position event.Position }

// Superseded tells the leader that a subscription has answered one attempt of a retried request. The other attempts
// need no more work.
type Superseded struct {
	Generation uint64
	Attempts   []event.Position
}

// Declined says that a cluster has declined a request, so that another may claim it.
type Declined struct{ Position event.Position }

// Request says that a request has ended: it has received all its responses, or it has expired.
type Request struct{ Position event.Position }

// Repeated tells the leader that a subscription has acknowledged a request's retry with effects, but no response.
// It occurs only below feature.EffectsOncePerCall.
type Repeated struct {
	Generation   uint64
	First, Retry event.Position
}

// Target reports a change to a subscription that has or had a target, such as a push URL.
type Target struct{}
