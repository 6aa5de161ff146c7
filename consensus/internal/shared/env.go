package shared

import (
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// Env has the fields that all parts of a node, such as reads and writes, use. These fields depend on none of the
// parts.
type Env struct {
	*lifecycle
	*failstop
	*Role
	Core   *CurrentState
	Data   datadir.Directory // the data directory
	Clocks *Clocks           // the cluster's time, which is the median of the voters' clocks
	Alarms *Alarms
	Logger *slog.Logger

	Distances *Distances
	// Floor is the lowest feature level at which the node works: feature.Floor, unless a test imitates an older binary.
	Floor uint32
}

// New returns the Env of a node. fatal ends the process.
func New(data datadir.Directory, apiURL string, floor uint32, clock func() time.Time, logger *slog.Logger, fatal func(code int, err error)) Env {
	return Env{
		lifecycle: newLifecycle(),
		failstop:  &failstop{fatal: fatal},
		Role:      &Role{APIURL: apiURL, RaftStopped: make(chan struct{})},
		Core:      &CurrentState{},
		Data:      data,
		Clocks:    newClocks(clock),
		Alarms:    newAlarms(logger),
		Logger:    logger,
		Distances: &Distances{},
		Floor:     floor,
	}
}

// BelowFloor returns an error while this node's state has a lower feature level than Floor. That is so for a new state,
// and for the data of an old release, until the node has applied the entry that raises the level.
func (s Env) BelowFloor() *event.Error {
	if level := s.Core.Load().FeatureLevel(); level < s.Floor {
		return event.Errorf(event.CodeUnavailable, "the data has feature level %d, and this node waits until the leader has raised it to %d", level, s.Floor)
	}
	return nil
}

// Leads reports whether LeadsIn returns a term. All work that only the leader does depends on it.
func (s Env) Leads() bool { return s.LeadsIn() != 0 }

// LeadsIn returns the current term if this node leads, has applied a command of that term, and has raised the feature
// level to Floor. Otherwise it returns 0.
func (s Env) LeadsIn() uint64 {
	r := s.Raft.Load()
	if r == nil || r.State() != raft.Leader {
		return 0
	}
	if term := r.CurrentTerm(); s.Progress.LastTerm() == term && s.Core.Load().FeatureLevel() >= s.Floor {
		return term
	}
	return 0
}

// Leader returns the leader's server id and API URL, empty when unknown.
func (s Env) Leader() (serverID, apiURL string) {
	r := s.Raft.Load()
	if r == nil {
		return "", ""
	}
	_, id := r.LeaderWithID()
	if id == "" {
		return "", ""
	}
	v := s.Core.View()
	defer v.Close()
	m, err := v.Member(string(id))
	if err != nil {
		s.Logger.Error("members cannot be read", "error", err)
	}
	return string(id), s.URLOf(id, m)
}

// URLOf returns a server's API URL, or "" if it is unknown. For this node it uses the configured URL, because the
// state's URL is outdated if the data directory was moved.
func (s Env) URLOf(id raft.ServerID, m core.Member) string {
	if id == s.ServerID {
		return s.APIURL
	}
	return m.APIURL
}

// NameLeader adds the leader's URL to a not_leader error, so that the client can go there.
//
// This node may itself be the leader, if it was just elected or is handing over. NameLeader then returns the error code
// "unavailable" instead, so that the client retries here.
func (s Env) NameLeader(err *event.Error) *event.Error {
	if err.Code != event.CodeNotLeader || err.Leader != "" {
		return err
	}
	id, url := s.Leader()
	if id == string(s.ServerID) {
		return ErrNotReadyToLead()
	}
	named := *err
	named.Leader = url
	return &named
}

// ErrNotReadyToLead returns the error of a leader that cannot propose yet.
func ErrNotReadyToLead() *event.Error {
	return event.Errorf(event.CodeUnavailable, "the leader is not ready to propose; ask it again")
}

// LogRefusal returns a callback for an internal commit. It logs the error if the commit is refused.
func LogRefusal(logger *slog.Logger, what string) func([]byte, *event.Error) {
	return func(_ []byte, err *event.Error) {
		if err != nil {
			logger.Debug("internal commit was not executed", "what", what, "error", err)
		}
	}
}
