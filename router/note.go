package router

import "github.com/edri-io/edri/event"

// Apply emits these notes (core.Tx.Note) to tell the leader's dispatcher what has changed.

// noteSubscription says that a subscription was created, updated, paused, resumed, moved by a seek, or deleted. The
// dispatcher must read its row again.
type noteSubscription struct {
	name  string
	stamp int64
}

// noteAdvanced says that the cursor of a generation moved.
type noteAdvanced struct {
	generation uint64
	to         event.Position
}

// noteLost says that a generation has dropped its unfinished events in [from, to], so that retention can delete them.
// Its cursor is now at `to` or beyond.
type noteLost struct {
	generation uint64
	from, to   event.Position
}

// noteForgotten says that forget has deleted count dead letters of the subscription with this id. `to` is the
// position of the last of them.
type noteForgotten struct {
	id    uint64
	count int
	to    event.Position
}

// noteDone says that an event is acknowledged, skipped, or in the dead letters.
type noteDone struct {
	generation uint64
	position   event.Position
	verb       int // the settlement's verb, or verbLost if there was no settlement
	dead       bool
	barrier    uint64 // hash of the key whose later events the dead letter holds back, 0: none
}

// noteSkipped says that a person has skipped an event. Its noteDone follows.
type noteSkipped struct {
	generation uint64
	position   event.Position
}

// noteWaiting says that an attempt has failed. due is the time of the retry, or 0 for an immediate retry.
type noteWaiting struct {
	generation uint64
	position   event.Position
	attempts   int // the number of failed attempts
	due        int64
	verb       int // verbNak, or verbLost
}

// noteReady says that the wait of an event is over, or that it was redriven.
type noteReady struct {
	generation uint64
	position   event.Position
	key        uint64 // hash of the key that a redriven event had held back, 0: none
}

// noteReturned says that another machine has handed an event back. attempts is the number of failed attempts.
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

// noteSuperseded says that a generation has answered a call, so its other attempts need no more work.
type noteSuperseded struct {
	generation uint64
	attempts   []event.Position
}

// noteDeclined says that a cluster has declined a request, so that another may claim it.
type noteDeclined struct{ position event.Position }

// noteRequest says that a request has all its responses or expired.
type noteRequest struct{ position event.Position }
