package router

import "github.com/edri-io/edri/event"

// The notes of the machine (core.Tx.Note), for the leader that delivers.

// noteSubscription says that a subscription was created, updated, paused or let go on,
// sought, or deleted: its row is to be read again.
type noteSubscription struct {
	name  string
	stamp int64
}

// noteAdvanced says that the cursor of a generation moved.
type noteAdvanced struct {
	generation uint64
	to         event.Position
}

// noteLost says that a generation released its unfinished events between two positions,
// both included, and that its cursor is at the second or beyond.
type noteLost struct {
	generation uint64
	from, to   event.Position
}

// noteForgotten says that so many dead letters of a subscription, by its id, are forgotten,
// the last of them at a position.
type noteForgotten struct {
	id    uint64
	count int
	to    event.Position
}

// noteDone says that an event is acknowledged, skipped, or in the dead letters.
type noteDone struct {
	generation uint64
	position   event.Position
	verb       int // of the settlement; verbLost: of none
	dead       bool
	barrier    uint64 // hash of the key whose later events the dead letter holds back, 0: none
}

// noteSkipped says that a person has skipped an event. Its noteDone follows.
type noteSkipped struct {
	generation uint64
	position   event.Position
}

// noteWaiting says that an attempt failed, and when the next may be made; due 0: now.
type noteWaiting struct {
	generation uint64
	position   event.Position
	attempts   int // that have failed
	due        int64
	verb       int // verbNak, or verbLost
}

// noteReady says that the wait of an event is over, or that it was redriven.
type noteReady struct {
	generation uint64
	position   event.Position
	key        uint64 // hash of the key that a redriven event had held back, 0: none
}

// noteReturned says that another machine has handed an event back, after so many failed attempts.
type noteReturned struct {
	generation uint64
	position   event.Position
	attempts   int
}

// noteDismissed says that a dead letter holds the events of its key back no more.
type noteDismissed struct {
	generation uint64
	position   event.Position
}

// noteUnanswered says that a subscription gave a request up whose caller waits.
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
