package workflowstest

import (
	"errors"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/runwire"
)

// Fate says which failure a test injects into an advance, which is one commit of a run's progress.
type Fate struct {
	// Refuse, if not nil, makes the worker's commit fail with this error, without effect.
	Refuse *event.Error
	// LoseAnswer tells the worker that the outcome is unknown.
	LoseAnswer bool
	// LoseBefore simulates a crash of all workers before the commit, so the commit has no effect. LoseAfter
	// simulates the crash after the commit.
	LoseBefore, LoseAfter bool
}

// OnAdvance makes f decide which failure to inject into each advance (a commit of a run's progress). f is
// called with the cluster locked.
func (c *Cluster) OnAdvance(f func(*Advance) Fate) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.onAdv = f
}

// advanceLocked commits a run's progress and answers the worker, with any failure that OnAdvance injects.
func (c *Cluster) advanceLocked(s *workerSession, a *run.Advance) {
	var fate Fate
	if c.onAdv != nil {
		fate = c.onAdv(a)
	}
	if fate.LoseBefore {
		c.loseAllLocked()
		return
	}
	told := run.Advanced{Number: a.Number, Advance: a.Advance, Err: fate.Refuse}
	if told.Err == nil {
		told = c.commitAdvanceLocked(a)
	}
	if fate.LoseAnswer {
		told = run.Advanced{Number: a.Number, Advance: a.Advance, Err: event.Errorf(event.CodeOutcomeUnknown, "the answer is lost")}
	}
	if fate.LoseAfter {
		c.loseAllLocked()
		return
	}
	s.Advanced(told)
}

// commitAdvanceLocked encodes and commits a run's progress in the same way as a real client and node do.
func (c *Cluster) commitAdvanceLocked(a *run.Advance) run.Advanced {
	told := run.Advanced{Number: a.Number, Advance: a.Advance}
	b, err := runwire.EncodeAdvance(a)
	if err != nil { // return the same error as package client
		if !errors.As(err, &told.Err) {
			told.Err = event.Errorf(event.CodeInvalid, "%v", err)
		}
		return told
	}
	commit, _, err := runwire.AdvanceCommit(b)
	if err != nil {
		told.Err = event.Errorf(event.CodeInvalid, "%v", err)
		return told
	}
	c.makeBucketsLocked(&a.Effects)
	for i := range a.Records {
		switch do := a.Records[i].Do.(type) {
		case run.SetAttributes:
			c.keepValuesLocked(do.Attributes)
		case run.StartChild:
			c.keepValuesLocked(do.Start.Attributes)
		case run.Send:
			if do.Start != nil {
				c.keepValuesLocked(do.Start.Attributes)
			}
		}
	}
	result, refused := c.commitLocked(commit)
	runwire.SetOutcome(&told, result, refused)
	if told.Err == nil {
		c.advanced[a.Number] = max(c.advanced[a.Number], a.Advance) // the commit may have been sent twice
	}
	return told
}

// Advance is one commit of a run's progress, as OnAdvance shows it.
type Advance = run.Advance
