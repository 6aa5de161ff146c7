package router

import "github.com/edri-io/edri/event"

// The types in this file are change notifications, called notes. The state machine emits them with core.Tx.Note, to
// tell the leader's dispatcher what has changed.

// noteSubscription says that a subscription was created, updated, paused, resumed, moved by a seek, or deleted. The
// dispatcher must read its row again.
type noteSubscription struct {
	name  string
	stamp int64
}

// noteAdvanced tells the leader that a subscription's cursor has moved.
type noteAdvanced struct {
	generation uint64
	to         event.Position
}

// noteLost tells the leader that a subscription has dropped its unfinished events in [from, to], so that retention can
// delete them. The cursor is now at the end of that range or beyond.
type noteLost struct {
	generation uint64
	from, to   event.Position
}

// noteDeleted tells the leader that a purge or a rule has deleted events that a subscription still needed.
type noteDeleted struct{ generation uint64 }

// noteForgotten tells the leader that surplus dead letters were deleted. Its fields are the subscription's id, the
// number of these dead letters, and the position of the last.
type noteForgotten struct {
	id    uint64
	count int
	to    event.Position
}

// noteDone says that an event is acknowledged, skipped, or in the dead letters.
type noteDone struct {
	generation uint64
	position   event.Position
	verb       int // how the attempt ended, such as verbAck; verbLost if the member reported nothing
	dead       bool
	barrier    uint64 // the hash of the ordering key that the dead letter blocks, or 0
}

// noteSkipped tells the leader that an operator has skipped an event. A noteDone for the same event follows.
type noteSkipped struct {
	generation uint64
	position   event.Position
}

// noteWaiting tells the leader that an attempt has failed, and when the retry is due. The time 0 means at once.
type noteWaiting struct {
	generation uint64
	position   event.Position
	attempts   int // the number of failed attempts
	due        int64
	verb       int // verbNak if the member reported the failure, verbLost if it reported nothing
}

// noteReady tells the leader that an event can be delivered, because its retry delay is over or it was redriven.
type noteReady struct {
	generation uint64
	position   event.Position
	key        uint64 // the hash of the ordering key that the event blocked as a dead letter, or 0
}

// noteReturned tells the leader that an event is pending again, because another state machine has called HandBack. It
// includes the number of failed attempts.
type noteReturned struct {
	generation uint64
	position   event.Position
	attempts   int
}

// noteDismissed says that a dead letter no longer holds back the events of its ordering key.
type noteDismissed struct {
	generation uint64
	position   event.Position
}

// noteUnanswered says that a subscription has given up on a request whose caller is still waiting.
type noteUnanswered struct{ position event.Position }

// noteSuperseded tells the leader that a subscription has answered one attempt of a retried request. The other attempts
// need no more work.
type noteSuperseded struct {
	generation uint64
	attempts   []event.Position
}

// noteDeclined says that a cluster has declined a request, so that another may claim it.
type noteDeclined struct{ position event.Position }

// noteRequest says that a request has ended: it has received all its responses, or it has expired.
type noteRequest struct{ position event.Position }
