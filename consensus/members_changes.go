package consensus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/consensus/internal/proposer"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

const (
	changeInterval = 100 * time.Millisecond // how often a membership change in progress is checked
	// changePatience is how long a membership change waits for a node that does not answer. Then the change is
	// abandoned, so that another can begin.
	changePatience = time.Minute
	// anyConfiguration tells Raft to change its configuration without checking for a concurrent change. That is safe:
	// the leader changes the configuration only while it holds members.changing, and reads it again before each change.
	anyConfiguration = 0
)

// driver executes membership changes while this node leads. Its fields are valid for one term, and losing them is
// harmless: the state records the change, and Raft's configuration shows its progress.
type driver struct {
	members *members
	term    uint64
	since   time.Time // when this node was first seen leading in this term
	number  uint64    // number of the current change
	stuck   time.Time // since when the change has been blocked; zero if it is not
	catchUp catchUp
	told    string
}

// driveChanges carries out changes of the cluster's membership while this node leads. While no change is pending, it
// sleeps until an entry is applied. It misses nothing, because each change and each leader's term begins with an entry.
func (ms *members) driveChanges() {
	defer ms.env.Tasks.Done()
	ticker := time.NewTicker(changeInterval)
	defer ticker.Stop()
	for {
		applied := ms.env.Progress.Watch()
		busy, err := ms.driveChange()
		if err != nil && ms.env.Lifetime.Err() == nil {
			ms.env.Logger.Info("change of the members is tried again", "error", err)
		}
		if !busy && err == nil {
			select {
			case <-applied:
			case <-ms.env.Closing:
				return
			}
		}
		select {
		case <-ticker.C:
		case <-ms.env.Closing:
			return
		}
	}
}

// driveChange is driver.tick under the lock.
func (ms *members) driveChange() (busy bool, err error) {
	unlock, err := ms.lockChanges(ms.env.Lifetime)
	if err != nil {
		return false, err
	}
	defer unlock()
	return ms.driver.tick()
}

// lockChanges takes the lock ms.changing, unless ctx ends first.
func (ms *members) lockChanges(ctx context.Context) (unlock func(), err error) {
	select {
	case ms.changing <- struct{}{}:
		return func() { <-ms.changing }, nil
	case <-ctx.Done():
		return nil, event.Errorf(event.CodeUnavailable, "the leader is busy with a change of the members: %v", ctx.Err())
	}
}

// tick takes the next step of the pending membership change, and reports whether a change is pending.
func (d *driver) tick() (busy bool, err error) {
	ms := d.members
	if !ms.env.Leads() {
		d.term = 0
		return false, nil
	}
	if term := ms.env.Raft.Load().CurrentTerm(); term != d.term {
		*d = driver{members: ms, term: term, since: time.Now()}
	}
	v := ms.env.Core.View()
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

// silent reports whether a server has stopped answering, and whether it has answered recently. Both results are false
// while a new leader has had too little time to find out.
func (d *driver) silent(id raft.ServerID) (silent, answers bool) {
	if id == d.members.env.ServerID {
		return false, true
	}
	answers = time.Since(d.members.peers.LastAck(id)) < deadAfter
	return !answers && time.Since(d.since) > deadAfter, answers
}

// decide chooses the next step of a membership change, from the current condition of the joining and the leaving node.
func (d *driver) decide(c core.Change, known knownMembers) step {
	ms := d.members
	newID, oldID := raft.ServerID(c.New), raft.ServerID(c.Old)
	f := changeFacts{
		new: known.suffrage(newID), old: known.suffrage(oldID), oldLeads: oldID == ms.env.ServerID && ms.canHandOver(ms.env.Raft.Load()),
		voters: shared.CountVoters(known.servers), force: c.Force,
	}
	f.oldSilent, f.oldAnswers = d.silent(oldID)
	if f.new == raft.Nonvoter {
		f.newSilent, _ = d.silent(newID)
		f.caughtUp = d.catchUp.reached(ms.peers.Match(newID), ms.env.Raft.Load().LastIndex(), time.Now(), ms.self.election)
		f.addLoses = cmp.Or(ms.losesQuorum(known.with(newID)), ms.losesSpace(known.servers, newID))
	}
	if f.old != absent {
		f.removeLoses = ms.losesQuorum(known.without(oldID))
	}
	return nextStep(c.Kind, f)
}

// take executes one step of a membership change. If the step's outcome is unknown, the next tick learns it from Raft's
// configuration.
func (d *driver) take(c core.Change, known knownMembers, s step) error {
	ms, r := d.members, d.members.env.Raft.Load()
	if s.do != stepWait {
		d.stuck = time.Time{}
		ms.env.Logger.Info("change of the members", "change", c.String(), "step", s.do.String())
	}
	newID, oldID := raft.ServerID(c.New), raft.ServerID(c.Old)
	switch s.do {
	case stepAdd:
		return d.configure(r.AddNonvoter(newID, raft.ServerAddress(newID), anyConfiguration, proposer.EnqueueTimeout))
	case stepPromote:
		return d.configure(r.AddVoter(newID, raft.ServerAddress(newID), anyConfiguration, proposer.EnqueueTimeout))
	case stepRemoveOld:
		return d.configure(r.RemoveServer(oldID, anyConfiguration, proposer.EnqueueTimeout))
	case stepHandOver:
		ctx, cancel := context.WithTimeout(ms.env.Lifetime, 2*time.Second)
		defer cancel()
		ms.handOver(ctx)
		return nil
	case stepEnd:
		return d.end(c, known, "")
	}
	return d.wait(c, known, s)
}

// wait logs why a membership change cannot continue. It abandons a change that has been stuck for changePatience.
func (d *driver) wait(c core.Change, known knownMembers, s step) error {
	if s.why != d.told {
		d.told = s.why
		d.members.env.Logger.Info("change of the members waits", "change", c.String(), "for", s.why)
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
	return d.abandon(c, known, s.why)
}

// abandon ends a membership change that is not complete. A new node that has no vote yet leaves Raft's configuration.
func (d *driver) abandon(c core.Change, known knownMembers, reason string) error {
	if id := raft.ServerID(c.New); known.suffrage(id) == raft.Nonvoter {
		if err := d.configure(d.members.env.Raft.Load().RemoveServer(id, anyConfiguration, proposer.EnqueueTimeout)); err != nil {
			return err
		}
	}
	return d.end(c, known, reason)
}

func (d *driver) configure(future raft.IndexFuture) error {
	if err := shared.Await(future, d.members.env.RaftStopped); err != nil && !errors.Is(err, raft.ErrNotLeader) {
		return fmt.Errorf("change configuration: %w", err)
	}
	return nil
}

// end commits the end of a membership change. The given reason is empty if the change succeeded, and otherwise says why
// it was abandoned.
func (d *driver) end(c core.Change, known knownMembers, reason string) error {
	ms := d.members
	removed := ""
	if known.suffrage(raft.ServerID(c.Old)) == absent {
		removed = c.Old
	}
	if reason != "" {
		ms.env.Logger.Warn("change of the members is given up", "change", c.String(), "reason", reason)
	}
	ctx, cancel := context.WithTimeout(ms.env.Lifetime, peercall.AnswerPatience)
	defer cancel()
	return ms.writes.execute(ctx, func(waiter uint64) []byte { return core.EndChangeCommit(c.Number, removed, reason, waiter) })
}
