package machine

import (
	"cmp"
	"fmt"
	"strconv"

	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/run"
)

// effectIDs makes the ids for the effects of one call, such as a step or a request.
type effectIDs struct {
	hashed      bool
	Hash        ids.Hash
	number, seq uint64 // the run's number and the call's number, from which older runs make their ids
}

func (l *callLog) effectIDs(o *Op) effectIDs {
	return effectIDs{hashed: l.rules.hashed(), Hash: l.hashOf(o), number: cmp.Or(l.ids.number, l.run.Number), seq: o.seq}
}

// Step returns the effect id of a step; see EffectID.
func (e effectIDs) Step(run string) string {
	if e.hashed {
		return ids.Step(run, e.Hash)
	}
	return fmt.Sprintf("%s/%d/%d", run, e.number, e.seq)
}

// Event returns the id of an event that a step or another call sends. The argument distinguishes several events of
// the same call.
func (e effectIDs) Event(which string) string {
	if e.hashed {
		return e.Hash.String() + "/" + which
	}
	return fmt.Sprintf("%d/%d/%s", e.number, e.seq, which)
}

// Run returns the default id of a run that a step starts. The id is always made from counters and not from
// a hash, because the cluster stores runs by id, and neighbouring ids cost fewer writes.
func (e effectIDs) Run(index int) string {
	return fmt.Sprintf("%srun/%d/%d/%d", ids.DefaultRunPrefix, e.number, e.seq, index)
}

// withIDs adds the ids that a command needs: Start.Cause if it starts a run, or the event id if it sends an event.
//
// Older runs make their effect ids from counters. For them the cluster sets the cause, as it did when they began.
func (l *callLog) withIDs(o *Op, do run.Command) run.Command {
	switch c := do.(type) {
	case run.StartChild:
		if l.rules.hashed() {
			c.Start.Cause = l.hashOf(o).String()
		}
		return c
	case run.SendRequest:
		hash := l.hashOf(o)
		if l.rules.hashed() {
			c.Call = hash[:]
			c.Event.ID = l.effectIDs(o).Event(strconv.Itoa(o.attempt))
		}
		return c
	case run.AwaitEvent:
		c.After = cmp.Or(c.After, l.waitStart(o))
		return c
	case run.Send:
		if c.Start != nil && c.Start.Cause == "" && l.rules.hashed() {
			start := *c.Start
			start.Cause = l.hashOf(o).String()
			c.Start = &start
		}
		if c.Later != nil {
			later := *c.Later
			later.Event.ID = l.effectIDs(o).Event("later")
			c.Later = &later
		}
		return c
	}
	return do
}
