package consensus

import (
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// shared has the fields that all parts of a node, such as reads and writes, use. These fields depend on none of the
// parts.
type shared struct {
	*lifecycle
	*failstop
	*role
	core   *current
	gens   generations // the data directory
	clocks *clocks     // the cluster's time, which is the median of the voters' clocks
	alarms *alarms
	logger *slog.Logger

	distances *distances
}

func newShared(data generations, apiURL string, clock func() time.Time, logger *slog.Logger, fatal func(code int, err error)) shared {
	return shared{
		lifecycle: newLifecycle(),
		failstop:  &failstop{fatal: fatal},
		role:      &role{apiURL: apiURL, raftStopped: make(chan struct{})},
		core:      &current{},
		gens:      data,
		clocks:    newClocks(clock),
		alarms:    newAlarms(logger),
		logger:    logger,
		distances: &distances{},
	}
}

// links holds the node's Network, which is set only when the node opens. Each part of the node declares an interface
// with the methods that it uses.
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

// urlOf returns a server's API URL, or "" if it is unknown. For this node it uses the configured URL, because the
// state's URL is outdated if the data directory was moved.
func (s shared) urlOf(id raft.ServerID, m core.Member) string {
	if id == s.serverID {
		return s.apiURL
	}
	return m.APIURL
}

// nameLeader adds the leader's URL to a not_leader error, so that the client can go there.
//
// This node may itself be the leader, if it was just elected or is handing over. nameLeader then returns the error code
// "unavailable" instead, so that the client retries here.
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
