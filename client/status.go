package client

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/origin"
)

// Status is one node's view of itself and the cluster.
type Status struct {
	// Server is the URL that was asked.
	Server  string
	NodeID  string
	Version string
	Epoch   event.Epoch
	// Role is leader, follower, candidate or starting.
	Role string
	Term uint64
	// LeaderID and LeaderURL are empty when no leader is known.
	LeaderID, LeaderURL string

	CommitIndex, AppliedIndex, DurableIndex uint64
	// FirstPosition and LastPosition bound the history that the node has applied.
	FirstPosition, LastPosition event.Position
	// LastStamp is when the last event was committed; zero without one.
	LastStamp time.Time

	Members []Member
	// Ready is true if a leader is known and the node has caught up. Otherwise Reason says why it is not ready.
	Ready  bool
	Reason string

	// Change is the addition, removal or replacement of a node that is in progress, or nil.
	Change *MemberChange
	// Replacements maps the name of each expected new node to the member that it will replace.
	Replacements map[string]string

	// Alarms describes the cluster's problems that need an operator.
	Alarms []string
	// FeatureLevel is the cluster's feature level. It decides which commands may be in the Raft log.
	FeatureLevel uint32
	// FeatureLevelHeldBy has the server ids of the members whose setting hold-feature-level keeps the level from rising.
	FeatureLevelHeldBy []string
	// Diverged is true if some member's state differs from this node's state.
	Diverged bool
	// Paused is true if the cluster was restored, and starts no work automatically until ResumeCluster is called.
	Paused bool
	// Lineage has the cluster's epochs, and the position of each restore.
	Lineage origin.Lineage
	// RoundTrips has the network's round-trip times between the members, as far as they are measured.
	RoundTrips []RoundTrip
	// Warnings describe settings that do not suit this cluster. Unlike alarms, they report no fault.
	Warnings []string
}

// RoundTrip is the network's round-trip time between two members, as the first of them measures it.
type RoundTrip struct {
	From, To string // server ids
	Time     time.Duration
}

// Member is a server of the cluster.
type Member struct {
	ServerID    string
	RaftAddress string
	APIURL      string
	Voter       bool
	Leader      bool
	// Pulse is this node's health, as known to the server that answered the status request.
	Pulse Pulse
	// MatchIndex is the index up to which the member's Raft log matches the leader's. It is 0 unless the asked server
	// is the leader and knows that index.
	//
	// Silent is the time since the member last answered the leader. It is negative if the member has never answered.
	MatchIndex uint64
	Silent     time.Duration
}

// Pulse is the health of a member, as one node knows it. The member may be that node itself.
// Members report to each other every second.
type Pulse struct {
	// Known is false if the member has not reported since the node started.
	Known bool
	// Age is the time since the member's last report.
	Age time.Duration
	// ClockSkew is how far the member's clock is ahead of the cluster's time. It is valid only if ClockKnown is true.
	ClockKnown bool
	ClockSkew  time.Duration
	// Stalled is true if a write to the member's Raft log hangs.
	Stalled bool
	// These fields describe the disk of the node's data directory, in bytes; all are 0 if unknown. The leader and a
	// majority of the voting nodes must each have DiskReserve bytes free, or appends fail with no_space.
	DiskFree, DiskTotal, DiskReserve uint64
	// FeatureLevel is the highest level that the member's binary supports.
	FeatureLevel uint32
	// Nodes compare hashes of their states to detect divergence. StateIndex is the Raft log index of the latest
	// comparison, and StateHash is this node's hash at that index. Both are 0 before the first comparison.
	StateIndex, StateHash uint64
	// Erased is the position of the last erasure that the member has finished since it started; see
	// Erase.
	Erased event.Position
}

// Status returns the status of the first server that answers.
func (c *Client) Status(ctx context.Context) (status Status, err error) {
	err = c.cluster.RetryAtAnyVersion(ctx, c.cluster.Servers.InOrder, nodes.Brief, func(ctx context.Context, n *nodes.Server) error {
		status, err = c.statusOf(ctx, n)
		return err
	})
	return status, err
}

// StatusOf asks one server for its status, without retries. url is one of Servers, or the URL of a
// member.
func (c *Client) StatusOf(ctx context.Context, url string) (Status, error) {
	if c.cluster.Life.Err() != nil {
		return Status{}, rpcerr.WithCause(event.Errorf(event.CodeUnavailable, "not sent"), ErrClosed)
	}
	n, err := c.cluster.Untracked(url)
	if err != nil {
		return Status{}, event.Errorf(event.CodeInvalid, "%v", err)
	}
	status, err := c.statusOf(ctx, n)
	if err != nil && ctx.Err() != nil {
		return Status{}, nodes.Ended(ctx, rpcerr.From(err))
	}
	if err != nil {
		return Status{}, rpcerr.From(err)
	}
	return status, nil
}

// Servers returns the configured servers' URLs.
func (c *Client) Servers() []string { return append([]string(nil), c.cfg.Servers...) }

func (c *Client) statusOf(ctx context.Context, n *nodes.Server) (Status, error) {
	response, err := nodes.ClusterStatus.Call(ctx, n, &edriv1.StatusRequest{})
	if err != nil {
		return Status{}, err
	}
	m := response
	status := Status{
		Server: n.URL, NodeID: m.NodeId, Version: m.Version, Role: m.Role, Term: m.Term,
		LeaderID: m.LeaderId, LeaderURL: m.LeaderUrl,
		CommitIndex: m.CommitIndex, AppliedIndex: m.AppliedIndex, DurableIndex: m.DurableIndex,
		FirstPosition: event.Position(m.FirstPosition), LastPosition: event.Position(m.LastPosition),
		Ready: m.Ready, Reason: m.Reason, Alarms: m.Alarms, Warnings: m.Warnings,
		FeatureLevel: m.FeatureLevel, FeatureLevelHeldBy: m.FeatureLevelHeldBy, Diverged: m.Diverged, Paused: m.Paused,
	}
	copy(status.Epoch[:], m.Epoch)
	if m.LastStamp != 0 {
		status.LastStamp = time.Unix(0, m.LastStamp).UTC()
	}
	for _, trip := range m.RoundTrips {
		status.RoundTrips = append(status.RoundTrips, RoundTrip{trip.From, trip.To, time.Duration(trip.Nanoseconds)})
	}
	for _, member := range m.Members {
		status.Members = append(status.Members, Member{
			ServerID: member.ServerId, RaftAddress: member.RaftAddress, APIURL: member.ApiUrl,
			Voter: member.Voter, Leader: member.Leader,
			Pulse:      pulseOf(member.GetPulse()),
			MatchIndex: member.MatchIndex, Silent: time.Duration(member.SilentMilliseconds) * time.Millisecond,
		})
	}
	addChanges(&status, m)
	status.Lineage, err = origin.ParseLineage(m.Lineage)
	return status, err
}

func pulseOf(p *edriv1.Pulse) Pulse {
	return Pulse{
		Known: p.GetKnown(), Age: time.Duration(p.GetAgeMilliseconds()) * time.Millisecond,
		ClockKnown: p.GetClockKnown(), ClockSkew: time.Duration(p.GetClockSkewNanoseconds()),
		Stalled:  p.GetStalled(),
		DiskFree: p.GetDiskFreeBytes(), DiskTotal: p.GetDiskTotalBytes(), DiskReserve: p.GetDiskReserveBytes(),
		FeatureLevel: p.GetFeatureLevel(), StateIndex: p.GetStateIndex(), StateHash: p.GetStateHash(),
		Erased: event.Position(p.GetErasedPosition()),
	}
}
