package shared

import (
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/transport"
	"github.com/edri-io/edri/event"
)

// maxReadyLag is how many committed entries a node may have left to apply and still be ready. Under load, a few
// entries are always waiting.
const maxReadyLag = 4096

// Role tells whether this node is a leader or a voter, according to its own Raft instance.
type Role struct {
	ServerID    raft.ServerID
	APIURL      string                    // the URL that clients use; may be empty
	Raft        atomic.Pointer[raft.Raft] // nil until the node has found its cluster
	Progress    *Progress
	Backlog     transport.Backlog
	RaftStopped chan struct{}          // closed when Raft has shut down
	Waiting     atomic.Pointer[string] // why Raft has not started yet

	Reloading sync.Mutex // held while Raft's settings are read and changed
}

// Reload changes the settings of the running Raft instance.
func (o *Role) Reload(change func(*raft.ReloadableConfig)) error {
	o.Reloading.Lock()
	defer o.Reloading.Unlock()
	r := o.Raft.Load()
	settings := r.ReloadableConfig()
	change(&settings)
	return r.ReloadConfig(settings)
}

// Votes reports whether this node is a voter in the latest Raft configuration that it knows.
func (o *Role) Votes() bool {
	for _, s := range o.Raft.Load().GetConfiguration().Configuration().Servers {
		if s.ID == o.ServerID {
			return s.Suffrage == raft.Voter
		}
	}
	return false
}

// InTouch returns nil if this node knows the leader and has nearly caught up. The node must have applied a command from
// the leader's term, which implies that it has applied all entries of earlier terms. A follower must also have received
// all entries that were committed while it was down.
func (o *Role) InTouch() error {
	r := o.Raft.Load()
	if r == nil {
		return event.Errorf(event.CodeUnavailable, "%s", *o.Waiting.Load())
	}
	if _, leader := r.LeaderWithID(); leader == "" {
		return event.Errorf(event.CodeUnavailable, "no leader is known")
	}
	applied, term := o.Progress.Get()
	if current := r.CurrentTerm(); term != current {
		return event.Errorf(event.CodeUnavailable, "catching up: applied term %d of %d", term, current)
	}
	first, latest := o.Backlog.Commits()
	if first == 0 && r.State() != raft.Leader {
		return event.Errorf(event.CodeUnavailable, "catching up: waiting for the leader's entries or snapshot")
	}
	if commit := max(r.CommitIndex(), latest); r.AppliedIndex() < first || commit > applied+maxReadyLag {
		return event.Errorf(event.CodeUnavailable, "catching up: applied %d of %d entries", applied, commit)
	}
	return nil
}

// SetWaiting records why Raft has not started yet. The node gives this reason when it reports that it is not ready.
func (o *Role) SetWaiting(why string) { o.Waiting.Store(&why) }
