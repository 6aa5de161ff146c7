package reads

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/event"
)

// After a partition, a follower hears the leader's heartbeats before Raft sends it entries again. Heartbeats do
// not say how far the leader has come, and the first call with entries may have been under way since before the
// partition. So a node that has been without a leader asks for a read index, and is ready once it has applied that.

// catchUpAgain is how soon a node asks again if it got no read index.
const catchUpAgain = 50 * time.Millisecond

// ErrLagsAfterAbsence says why a node is not ready while Reads.LagsAfterAbsence is true.
var ErrLagsAfterAbsence = event.Errorf(event.CodeUnavailable, "catching up: waiting for the entries that were committed while this node knew no leader")

// absences counts how often a node has lost its leader.
type absences struct {
	begun  atomic.Uint64
	madeUp atomic.Uint64 // the node has applied all that was committed during so many of them
}

func (a *absences) lags() bool { return a.madeUp.Load() != a.begun.Load() }

// MakeUpAbsences catches up each time that this node has lost its leader.
func (r *Reads) MakeUpAbsences(own *raft.Raft) {
	defer r.Tasks.Done()
	changes := make(chan raft.Observation, 1)
	// Raft calls the filter itself, so the absence is counted before the node can learn of the next leader.
	own.RegisterObserver(raft.NewObserver(changes, false, func(o *raft.Observation) bool {
		change, ok := o.Data.(raft.LeaderObservation)
		if ok && change.LeaderID == "" {
			r.absences.begun.Add(1)
		}
		return ok
	}))
	var again <-chan time.Time
	for {
		select {
		case <-changes:
		case <-again:
		case <-r.Closing:
			return
		}
		again = nil
		begun := r.absences.begun.Load()
		if _, leader := own.LeaderWithID(); leader == "" || !r.absences.lags() {
			continue
		}
		if r.catchUpWithLeader() == nil {
			r.absences.madeUp.Store(begun)
		} else {
			again = time.After(catchUpAgain)
		}
	}
}

// catchUpWithLeader waits until this node has applied all entries that were committed before the call.
func (r *Reads) catchUpWithLeader() error {
	ctx, cancel := context.WithTimeout(r.Lifetime, peercall.AnswerPatience)
	defer cancel()
	index, err := r.leaderReadIndex(ctx)
	if err != nil {
		return err
	}
	return r.Progress.Wait(r.Lifetime, index)
}

// LagsAfterAbsence reports whether the node may lack entries that were committed while it knew no leader.
func (r *Reads) LagsAfterAbsence() bool { return r.absences.lags() }
