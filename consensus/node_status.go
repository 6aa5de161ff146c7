package consensus

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// Status is a node's knowledge of itself and its cluster.
type Status struct {
	ServerID      string
	Role          string // leader, follower, candidate, starting or stopped
	Term          uint64
	LeaderID      string // empty: none known
	LeaderURL     string // API
	Epoch         event.Epoch
	CommitIndex   uint64
	AppliedIndex  uint64
	DurableIndex  uint64
	FirstPosition event.Position
	LastPosition  event.Position
	LastStamp     int64 // nanoseconds since 1970
	Members       []MemberStatus
	// WindowAge is the age of the oldest event in the deduplication window: for how long an
	// event is recognised when it comes again. 0: there is none.
	WindowAge    time.Duration
	FeatureLevel uint32            // of the cluster
	Paused       bool              // it does nothing by itself until Node.Resume
	Diverged     bool              // some member's state differs from this node's
	Change       *core.Change      // of the members, under way; nil: none
	Expected     map[string]string // name of a node that is to come: server id that it replaces
	NotReady     string            // why the node should get no requests; empty: it should
	Alarms       []string          // faults that need a person
	Scrub        Scrub
	// PrivateAlarms has those of Alarms that need a right, by their index.
	PrivateAlarms map[int]core.PrivateAlarm
	// RoundTrips has the round-trip times between the members, as far as they are measured.
	RoundTrips []RoundTrip
	// Warnings describe settings that do not suit this cluster. Unlike alarms, they report no fault.
	Warnings []string
}

// MemberStatus is one member of the cluster.
type MemberStatus struct {
	ServerID    string
	RaftAddress string
	APIURL      string // of another member: empty until that has committed it
	Voter       bool
	Leader      bool
	Pulse       Pulse
	// Known to the leader alone: up to where the member's log is the leader's, 0 if
	// not known, and when it last answered, zero for never.
	Match       uint64
	LastContact time.Time
}

// Pulse is a node's knowledge of the health of a member, itself included.
type Pulse struct {
	Known        bool          // the member has told something since this node runs
	Age          time.Duration // since it did
	ClockKnown   bool
	ClockSkew    time.Duration // how far its clock is ahead of the cluster's time
	Stalled      bool          // a write of its raft log hangs
	DiskFree     uint64        // bytes of the data directory's disk; all 0: unknown
	DiskTotal    uint64
	DiskReserve  uint64
	FeatureLevel uint32          // newest that its binary applies
	Checkpoint   core.Checkpoint // the newest hash of its state
	Erased       event.Position  // the last erasure that it has carried out since it runs; see Node.Erase
}

// Status returns the node's status.
func (n *Node) Status() (Status, error) {
	state := n.core.Load()
	meta := state.Meta()
	s := Status{
		ServerID:      string(n.serverID),
		Role:          "starting",
		Epoch:         meta.Epoch,
		DurableIndex:  state.DurableIndex(),
		FirstPosition: meta.Mark.First,
		LastPosition:  meta.Mark.Last,
		LastStamp:     meta.Stamp,
	}
	s.AppliedIndex, _ = n.progress.get()
	s.Alarms, s.PrivateAlarms = n.alarms.list()
	s.FeatureLevel, s.Diverged, s.Paused = meta.Feature, n.health.diverged.Load(), n.Paused() != nil
	if s.Paused {
		s.Alarms = append(s.Alarms, errPaused.Message)
	}
	s.Scrub, s.WindowAge = n.repair.scrub.status(), n.windowAge()
	if err := n.Ready(); err != nil {
		s.NotReady = err.Error()
	}
	r := n.raft.Load()
	if r == nil {
		return s, nil
	}
	s.Role, s.Term, s.CommitIndex = roleOf(r.State()), r.CurrentTerm(), r.CommitIndex()
	s.LeaderID, s.LeaderURL = n.Leader()
	err := n.addMembers(&s, r)
	return s, err
}

func (n *Node) windowAge() time.Duration {
	v := n.View()
	defer v.Close()
	oldest := v.Journal().Read(log.Query{From: event.Position(v.Floor)})
	if !oldest.Next() {
		return 0 // none, or retention has just ended it
	}
	return max(0, time.Duration(n.health.clocks.now()-oldest.Record().Stamp))
}

// addMembers adds the members and the change of them that is under way.
func (n *Node) addMembers(s *Status, r *raft.Raft) error {
	members, err := n.members.rows()
	if err != nil {
		return err
	}
	reports, now := n.health.reports.all(), time.Now()
	leading := s.Role == "leader"
	servers := r.GetConfiguration().Configuration().Servers
	s.RoundTrips = n.health.roundTrips(servers, reports)
	s.Warnings = n.cfg.timeoutWarnings(s.RoundTrips)
	for _, server := range servers {
		m := MemberStatus{
			ServerID:    string(server.ID),
			RaftAddress: n.members.PeerAddress(server.ID),
			APIURL:      n.urlOf(server.ID, members[string(server.ID)]),
			Voter:       server.Suffrage == raft.Voter,
			Leader:      string(server.ID) == s.LeaderID,
			Pulse:       n.health.pulseOf(server.ID, reports, now),
		}
		if leading && server.ID != n.serverID {
			m.Match, m.LastContact = n.peers.Match(server.ID), n.peers.LastAck(server.ID)
		}
		if m.Leader {
			m.Match = s.CommitIndex
		}
		s.Members = append(s.Members, m)
	}
	v := n.View()
	defer v.Close()
	if s.Change, err = v.PendingChange(); err != nil {
		return err
	}
	s.Expected, err = v.Expectations()
	return err
}

func roleOf(state raft.RaftState) string {
	switch state {
	case raft.Leader:
		return "leader"
	case raft.Candidate:
		return "candidate"
	case raft.Follower:
		return "follower"
	}
	return "stopped"
}

// maxReadyLag is how many entries a ready node may be behind the commit index that it
// knows; under load a few always are on their way.
const maxReadyLag = 4096

// ErrNoVote says that this node serves, and does not count in the cluster's quorum.
var ErrNoVote = event.Errorf(event.CodeUnavailable, "this node has no vote: it is joining the cluster, or was removed")

// Ready returns why this node should get no requests; nil: it is in touch with its
// cluster and has its vote. Before that the cluster cannot spare another node, so a
// rolling replacement of nodes waits for this.
func (n *Node) Ready() error {
	if err := n.inTouch(); err != nil {
		return err
	}
	if term := n.leadsIn(); term != 0 && !n.writes.proposer.openIn(term) {
		return errNotReadyToLead()
	}
	votes, err := n.members.hasVote()
	if err == nil && !votes {
		err = ErrNoVote
	}
	return err
}

// View pins the state and the journal as of one moment. It must be short-lived:
// no network I/O while it is open.
func (n *Node) View() *core.View { return n.core.View() }

// Alarm tells people, by log and status, that something is wrong with a subject, or updates
// the description.
func (n *Node) Alarm(subject, what string) { n.alarms.raise(subject, what) }

// PrivateAlarm is Alarm for a text that needs a right.
func (n *Node) PrivateAlarm(subject string, alarm core.PrivateAlarm) {
	n.alarms.raisePrivate(subject, alarm)
}

// ClearAlarm ends the alarm of a subject.
func (n *Node) ClearAlarm(subject string) { n.alarms.clear(subject) }

// ClearAlarms ends the alarms whose subjects begin with kind and are not in keep.
func (n *Node) ClearAlarms(kind string, keep []string) { n.alarms.clearOthers(kind, keep) }

// Quarantined returns the number of items in the node's quarantine. Damage restarts a node and
// resets its counters, but these items stay until a person deletes them.
func (n *Node) Quarantined() (int, error) { return n.gens.quarantined() }
