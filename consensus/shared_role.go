package consensus

import (
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/transport"
	"github.com/edri-io/edri/event"
)

// role tells whether this node is a leader or a voter, according to its own Raft instance.
type role struct {
	serverID    raft.ServerID
	apiURL      string                    // the URL that clients use; may be empty
	raft        atomic.Pointer[raft.Raft] // nil until the node has found its cluster
	progress    *progress
	backlog     transport.Backlog
	raftStopped chan struct{}          // closed when Raft has shut down
	waiting     atomic.Pointer[string] // why Raft has not started yet

	reloading sync.Mutex // held while Raft's settings are read and changed
}

// reload changes the settings of the running Raft instance.
func (o *role) reload(change func(*raft.ReloadableConfig)) error {
	o.reloading.Lock()
	defer o.reloading.Unlock()
	r := o.raft.Load()
	settings := r.ReloadableConfig()
	change(&settings)
	return r.ReloadConfig(settings)
}

// leads reports whether this node leads and has applied a command of its term.
func (o *role) leads() bool { return o.leadsIn() != 0 }

// leadsIn returns the current term if this node leads and has applied a command of that term. Otherwise it returns 0.
func (o *role) leadsIn() uint64 {
	r := o.raft.Load()
	if r == nil || r.State() != raft.Leader {
		return 0
	}
	if term := r.CurrentTerm(); o.progress.lastTerm() == term {
		return term
	}
	return 0
}

// votes reports whether this node is a voter in the latest Raft configuration that it knows.
func (o *role) votes() bool {
	for _, s := range o.raft.Load().GetConfiguration().Configuration().Servers {
		if s.ID == o.serverID {
			return s.Suffrage == raft.Voter
		}
	}
	return false
}

// inTouch returns nil if this node knows the leader and has nearly caught up. The node must have applied a command from
// the leader's term, which implies that it has applied all entries of earlier terms. A follower must also have received
// all entries that were committed while it was down.
func (o *role) inTouch() error {
	r := o.raft.Load()
	if r == nil {
		return event.Errorf(event.CodeUnavailable, "%s", *o.waiting.Load())
	}
	if _, leader := r.LeaderWithID(); leader == "" {
		return event.Errorf(event.CodeUnavailable, "no leader is known")
	}
	applied, term := o.progress.get()
	if current := r.CurrentTerm(); term != current {
		return event.Errorf(event.CodeUnavailable, "catching up: applied term %d of %d", term, current)
	}
	first, latest := o.backlog.Commits()
	if first == 0 && r.State() != raft.Leader {
		return event.Errorf(event.CodeUnavailable, "catching up: waiting for the leader's entries or snapshot")
	}
	if commit := max(r.CommitIndex(), latest); r.AppliedIndex() < first || commit > applied+maxReadyLag {
		return event.Errorf(event.CodeUnavailable, "catching up: applied %d of %d entries", applied, commit)
	}
	return nil
}

// setWaiting records why Raft has not started yet. The node gives this reason when it reports that it is not ready.
func (o *role) setWaiting(why string) { o.waiting.Store(&why) }
