package consensus

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
)

const (
	changeInterval = 100 * time.Millisecond // between looks at the change under way
	// A change that cannot go on for this long, since a node it needs is silent, is
	// given up, so that another can begin.
	changePatience = time.Minute
)

// driver carries changes of the members on while this node leads. Its fields are of one
// term and may be lost: the change itself is in the state, its progress in Raft's
// configuration.
type driver struct {
	members *members
	term    uint64
	since   time.Time // when this node was first seen leading in term
	number  uint64    // of the change
	stuck   time.Time // since when it could not go on; zero: it can
	catchUp catchUp
	told    string
}

// driveChanges is the goroutine of the driver. It rests while there is no change: an entry
// begins one, and an entry begins each leadership.
func (ms *members) driveChanges() {
	defer ms.tasks.Done()
	ticker := time.NewTicker(changeInterval)
	defer ticker.Stop()
	d := driver{members: ms}
	for {
		applied := ms.progress.watch()
		busy, err := d.tick()
		if err != nil && ms.lifetime.Err() == nil {
			ms.logger.Info("change of the members is tried again", "error", err)
		}
		if !busy && err == nil {
			select {
			case <-applied:
			case <-ms.closing:
				return
			}
		}
		select {
		case <-ticker.C:
		case <-ms.closing:
			return
		}
	}
}

// tick carries the change on, and reports whether there is one.
func (d *driver) tick() (busy bool, err error) {
	ms := d.members
	if !ms.leads() {
		d.term = 0
		return false, nil
	}
	if term := ms.raft.Load().CurrentTerm(); term != d.term {
		*d = driver{members: ms, term: term, since: time.Now()}
	}
	v := ms.core.View()
	pending, err := v.PendingChange()
	v.Close()
	if err != nil || pending == nil {
		return false, err
	}
	if pending.Number != d.number {
		*d = driver{members: ms, term: d.term, since: d.since, number: pending.Number}
	}
	known, err := ms.knownMembers()
	if err != nil {
		return false, err
	}
	if known.pending == nil || known.pending.Number != d.number {
		return true, nil
	}
	return true, d.take(*known.pending, known, d.decide(*known.pending, known))
}

// silent reports whether a server has not answered for a while. A new leader
// does not know that at once: neither is it known to be silent, nor to answer.
func (d *driver) silent(id raft.ServerID) (silent, answers bool) {
	if id == d.members.serverID {
		return false, true
	}
	answers = time.Since(d.members.peers.LastAck(id)) < deadAfter
	return !answers && time.Since(d.since) > deadAfter, answers
}

// decide gathers the facts and decides the next step.
func (d *driver) decide(c core.Change, known knownMembers) step {
	ms := d.members
	newID, oldID := raft.ServerID(c.New), raft.ServerID(c.Old)
	f := changeFacts{
		new: known.suffrage(newID), old: known.suffrage(oldID), oldLeads: oldID == ms.serverID && ms.canHandOver(ms.raft.Load()),
		voters: voters(known.servers), force: c.Force,
	}
	f.oldSilent, f.oldAnswers = d.silent(oldID)
	if f.new == raft.Nonvoter {
		f.newSilent, _ = d.silent(newID)
		f.caughtUp = d.catchUp.reached(ms.peers.Match(newID), ms.raft.Load().LastIndex(), time.Now(), ms.self.election)
		f.addLoses = ms.losesQuorum(known.with(newID))
	}
	if f.old != absent {
		f.removeLoses = ms.losesQuorum(known.without(oldID))
	}
	return nextStep(c.Kind, f)
}

// take carries out one step. A step whose outcome is not known is seen from the
// configuration at the next look.
func (d *driver) take(c core.Change, known knownMembers, s step) error {
	ms, r := d.members, d.members.raft.Load()
	if s.do != stepWait {
		d.stuck = time.Time{}
		ms.logger.Info("change of the members", "change", c.String(), "step", s.do.String())
	}
	newID, oldID := raft.ServerID(c.New), raft.ServerID(c.Old)
	switch s.do {
	case stepAdd:
		return d.configure(r.AddNonvoter(newID, raft.ServerAddress(newID), known.index, enqueueTimeout))
	case stepPromote:
		return d.configure(r.AddVoter(newID, raft.ServerAddress(newID), known.index, enqueueTimeout))
	case stepRemoveOld:
		return d.configure(r.RemoveServer(oldID, known.index, enqueueTimeout))
	case stepHandOver:
		ctx, cancel := context.WithTimeout(ms.lifetime, 2*time.Second)
		defer cancel()
		ms.handOver(ctx)
		return nil
	case stepEnd:
		return d.end(c, known, "")
	}
	return d.wait(c, known, s)
}

// wait is told why the change cannot go on, and gives it up after a while.
func (d *driver) wait(c core.Change, known knownMembers, s step) error {
	if s.why != d.told {
		d.told = s.why
		d.members.logger.Info("change of the members waits", "change", c.String(), "for", s.why)
	}
	if !s.stuck {
		d.stuck = time.Time{}
		return nil
	}
	if d.stuck.IsZero() {
		d.stuck = time.Now()
	}
	if time.Since(d.stuck) < changePatience {
		return nil
	}
	if id := raft.ServerID(c.New); known.suffrage(id) == raft.Nonvoter {
		if err := d.configure(d.members.raft.Load().RemoveServer(id, known.index, enqueueTimeout)); err != nil {
			return err
		}
	}
	return d.end(c, known, s.why)
}

func (d *driver) configure(future raft.IndexFuture) error {
	if err := await(future, d.members.raftStopped); err != nil && !errors.Is(err, raft.ErrNotLeader) {
		return fmt.Errorf("change configuration: %w", err)
	}
	return nil
}

// end records that a change is over: done, or given up for a reason.
func (d *driver) end(c core.Change, known knownMembers, reason string) error {
	ms := d.members
	removed := ""
	if known.suffrage(raft.ServerID(c.Old)) == absent {
		removed = c.Old
	}
	if reason != "" {
		ms.logger.Warn("change of the members is given up", "change", c.String(), "reason", reason)
	}
	ctx, cancel := context.WithTimeout(ms.lifetime, answerPatience)
	defer cancel()
	return ms.writes.execute(ctx, func(waiter uint64) []byte { return core.EndChangeCommit(c.Number, removed, reason, waiter) })
}
