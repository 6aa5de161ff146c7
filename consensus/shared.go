package consensus

import (
	"log/slog"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// shared is what all parts of a node have. None of it knows a part.
type shared struct {
	*lifecycle
	*failstop
	*role
	core   *current
	gens   generations // the data directory
	clocks *clocks     // the time of the cluster; health sets them by the others' clocks
	alarms *alarms
	logger *slog.Logger
}

func newShared(cfg Config) shared {
	return shared{
		lifecycle: newLifecycle(),
		failstop:  &failstop{fatal: cfg.Fatal},
		role:      &role{apiURL: cfg.APIURL, raftStopped: make(chan struct{})},
		core:      &current{},
		gens:      generations{cfg.Dir, cfg.Seam},
		clocks:    newClocks(cfg.Clock),
		alarms:    newAlarms(cfg.Logger),
		logger:    cfg.Logger,
	}
}

// links is the node's way to its peers, from when it is open. Each part names those of its
// methods that it uses.
type links struct{ Network }

// Leader returns the leader's server id and API URL, empty when unknown.
func (s shared) Leader() (serverID, apiURL string) {
	r := s.raft.Load()
	if r == nil {
		return "", ""
	}
	_, id := r.LeaderWithID()
	if id == "" {
		return "", ""
	}
	v := s.core.View()
	defer v.Close()
	m, err := v.Member(string(id))
	if err != nil {
		s.logger.Error("members cannot be read", "error", err)
	}
	return string(id), s.urlOf(id, m)
}

// urlOf returns where clients reach a server's API, empty if that is not known. The state
// may have an old URL of this node, whose data directory was moved.
func (s shared) urlOf(id raft.ServerID, m core.Member) string {
	if id == s.serverID {
		return s.apiURL
	}
	return m.APIURL
}

// nameLeader adds the leader's URL to a not_leader error. A leader that has just
// been elected, or hands over, is the one to ask again soon: to call it not_leader
// and name itself would send callers away from it.
func (s shared) nameLeader(err *event.Error) *event.Error {
	if err.Code != event.CodeNotLeader || err.Leader != "" {
		return err
	}
	id, url := s.Leader()
	if id == string(s.serverID) {
		return errNotReadyToLead()
	}
	named := *err
	named.Leader = url
	return &named
}
