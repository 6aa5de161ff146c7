package clusterapi

import (
	"context"
	"fmt"
	"net/http"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

func registerStatus(t *rpc.Table) {
	rpc.Unary(t, rpcnames.ClusterStatusProcedure, rpc.Decoded(getStatus), auth.Filtered.Unaudited(auth.OnlyReads))
}

func getStatus(ctx context.Context, s *backend.Service, _ *edriv1.StatusRequest) (*edriv1.StatusResponse, error) {
	status, err := s.Config.Node.Status()
	if err != nil {
		return nil, err
	}
	if !auth.CallerOf(ctx).May(core.Read, core.Cluster, core.PartStatus) {
		response := wayToLeader(status)
		response.Lineage = lineage(s, status.Epoch)
		return response, nil
	}
	if status.Paused && s.Config.WaitingLinks != nil {
		if err := addWaitingLinks(s, &status); err != nil {
			return nil, err
		}
	}
	response := &edriv1.StatusResponse{
		NodeId: status.ServerID, Version: s.Config.Version, Role: status.Role, Term: status.Term,
		LeaderId: status.LeaderID, LeaderUrl: status.LeaderURL,
		CommitIndex: status.CommitIndex, AppliedIndex: status.AppliedIndex, DurableIndex: status.DurableIndex,
		FirstPosition: uint64(status.FirstPosition), LastPosition: uint64(status.LastPosition),
		LastStamp: status.LastStamp,
		Ready:     status.NotReady == "", Reason: status.NotReady,
		Alarms: alarmsFor(auth.CallerOf(ctx), status), FeatureLevel: status.FeatureLevel, Diverged: status.Diverged, Paused: status.Paused,
		Lineage: lineage(s, status.Epoch), Warnings: status.Warnings, FeatureLevelHeldBy: status.LevelHeldBy,
	}
	if !status.Epoch.IsZero() {
		response.Epoch = status.Epoch[:]
	}
	for _, m := range status.Members {
		response.Members = append(response.Members, &edriv1.Member{
			ServerId: m.ServerID, RaftAddress: m.RaftAddress, ApiUrl: m.APIURL, Voter: m.Voter, Leader: m.Leader,
			Pulse:      wirePulse(m.Pulse),
			MatchIndex: m.Match, SilentMilliseconds: silenceOf(m.LastContact),
		})
	}
	for _, trip := range status.RoundTrips {
		response.RoundTrips = append(response.RoundTrips, &edriv1.RoundTrip{From: trip.From, To: trip.To, Nanoseconds: uint64(trip.Time)})
	}
	addChanges(response, status)
	return response, nil
}

// lineage lets any reader find out which of its positions a restore has kept. A status must answer even
// if the state is damaged, and then has no lineage.
func lineage(s *backend.Service, epoch event.Epoch) []byte {
	if epoch.IsZero() {
		return nil
	}
	v := s.Config.Node.View()
	defer v.Close()
	lineage, err := v.Lineage()
	if err != nil || lineage.Current() != epoch {
		return nil
	}
	return lineage.Append(nil)
}

// addWaitingLinks is for a paused cluster, in which no connector runs to raise these alarms.
func addWaitingLinks(s *backend.Service, status *consensus.Status) error {
	v := s.Config.Node.View()
	defer v.Close()
	names, err := s.Config.WaitingLinks(v)
	for _, name := range names {
		text := fmt.Sprintf("link %s is paused: this cluster was restored; it waits for '%s'", name, shell.Edri("links resume", name))
		status.AddAlarms(core.AlarmAbout(core.Links, name, text))
	}
	return err
}

// wayToLeader is the part of the status without which no client finds the cluster's nodes. Its version is only as exact
// as the check of an SDK needs.
func wayToLeader(status consensus.Status) *edriv1.StatusResponse {
	response := &edriv1.StatusResponse{
		NodeId: status.ServerID, Version: defaults.OldestNode, Role: status.Role, LeaderId: status.LeaderID, LeaderUrl: status.LeaderURL,
		Ready: status.NotReady == "", FeatureLevel: status.FeatureLevel,
	}
	if !status.Epoch.IsZero() {
		response.Epoch = status.Epoch[:]
	}
	for _, m := range status.Members {
		response.Members = append(response.Members, &edriv1.Member{ServerId: m.ServerID, ApiUrl: m.APIURL, Voter: m.Voter, Leader: m.Leader})
	}
	return response
}

func wirePulse(p consensus.Pulse) *edriv1.Pulse {
	return &edriv1.Pulse{
		Known: p.Known, AgeMilliseconds: uint64(p.Age.Milliseconds()),
		ClockKnown: p.ClockKnown, ClockSkewNanoseconds: int64(p.ClockSkew),
		Stalled:       p.Stalled,
		DiskFreeBytes: p.DiskFree, DiskTotalBytes: p.DiskTotal, DiskReserveBytes: p.DiskReserve,
		FeatureLevel: p.FeatureLevel, StateIndex: p.Checkpoint.Index, StateHash: p.Checkpoint.Hash,
		ErasedPosition: uint64(p.Erased),
	}
}

// health is the body of /livez and /readyz.
type health struct {
	Status string `json:"status"` // "live", "ready" or "not ready"
	Reason string `json:"reason,omitempty"`
}

// MountHealth serves /livez and /readyz.
func MountHealth(s *backend.Service, mux *http.ServeMux) {
	mux.HandleFunc("GET /livez", func(w http.ResponseWriter, _ *http.Request) {
		rpc.WriteJSON(w, http.StatusOK, health{Status: "live"})
	})
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		switch err := s.Config.Node.Ready(); {
		case s.Config.Lifetime.Err() != nil:
			rpc.WriteJSON(w, http.StatusServiceUnavailable, health{"not ready", "the node is stopping"})
		case err != nil:
			rpc.WriteJSON(w, http.StatusServiceUnavailable, health{"not ready", err.Error()})
		default:
			rpc.WriteJSON(w, http.StatusOK, health{Status: "ready"})
		}
	})
}
