package consensus

import (
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/health"
	"github.com/edri-io/edri/consensus/internal/reads"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// Status is a node's knowledge of itself and its cluster.
type Status struct {
	ServerID      string
	Role          string // leader, follower, candidate, starting or stopped
	Term          uint64
	LeaderID      string // empty if no leader is known
	LeaderURL     string // the URL of the leader's API
	Epoch         event.Epoch
	CommitIndex   uint64
	AppliedIndex  uint64
	DurableIndex  uint64
	FirstPosition event.Position
	LastPosition  event.Position
	LastStamp     int64 // nanoseconds since 1970
	Members       []MemberStatus
	// WindowAge is the age of the oldest event in the deduplication window. It shows for how long duplicates are
	// recognised. It is 0 if the window is empty.
	WindowAge    time.Duration
	FeatureLevel uint32            // the cluster's feature level
	Paused       bool              // the cluster starts no work by itself until Node.Resume
	Diverged     bool              // some member's state differs from this node's
	Change       *core.Change      // the membership change in progress, or nil
	Expected     map[string]string // maps the name of each announced replacement node to the id that it replaces
	NotReady     string            // why the node should get no requests, or empty if it is ready
	Alarms       []string          // faults that need an operator
	Scrub        Scrub
	// PrivateAlarms holds the alarms that a caller needs a permission to read. The key is the index in Alarms.
	PrivateAlarms map[int]core.PrivateAlarm
	// RoundTrips lists the network round-trip times that have been measured between the nodes.
	RoundTrips []RoundTrip
	// Warnings describe settings that do not suit this cluster. Unlike alarms, they report no fault.
	Warnings []string
	// LevelHeldBy has the server ids of the members that keep the feature level from rising; see
	// Config.HoldFeatureLevel.
	LevelHeldBy []string
}

// MemberStatus is one member of the cluster.
type MemberStatus struct {
	ServerID    string
	RaftAddress string
	APIURL      string // for another member, empty until that member has committed its URL
	Voter       bool
	Leader      bool
	Pulse       Pulse
	// Only the leader sets these fields. Match is the index up to which the member's log matches the leader's log,
	// or 0 if unknown. LastContact is when the member last answered, or zero if it has never answered.
	Match       uint64
	LastContact time.Time
}

// Pulse is a node's view of the health of one member, which may be the node itself.
type Pulse struct {
	Known        bool          // the member has reported its health since this node started
	Age          time.Duration // time since the member's last report
	ClockKnown   bool
	ClockSkew    time.Duration // how far the member's clock is ahead of the cluster's time
	Stalled      bool          // a write to the node's Raft log is taking too long
	DiskFree     uint64        // free bytes on the data directory's disk; all Disk fields are 0 if unknown
	DiskTotal    uint64
	DiskReserve  uint64
	FeatureLevel uint32          // the highest feature level that the member's binary supports
	Checkpoint   core.Checkpoint // the newest hash of the member's state
	Erased       event.Position  // the last erasure that the member has completed since it started; see Node.Erase
}

// Status returns the node's status.
func (n *Node) Status() (Status, error) {
	state := n.env.Core.Load()
	meta := state.Meta()
	s := Status{
		ServerID:      string(n.env.ServerID),
		Role:          "starting",
		Epoch:         meta.Epoch,
		DurableIndex:  state.DurableIndex(),
		FirstPosition: meta.Mark.First,
		LastPosition:  meta.Mark.Last,
		LastStamp:     meta.Stamp,
	}
	s.AppliedIndex, _ = n.env.Progress.Get()
	s.Alarms, s.PrivateAlarms = n.env.Alarms.List()
	s.FeatureLevel, s.Diverged, s.Paused = meta.Feature, n.health.Diverged.Load(), n.Paused() != nil
	s.LevelHeldBy = n.health.LevelHolders()
	if s.Paused {
		s.Alarms = append(s.Alarms, errPaused.Message)
	}
	s.AddAlarms(health.LossAlarms(n.View)...)
	s.Scrub, s.WindowAge = n.repair.scrub.status(), n.windowAge()
	if err := n.Ready(); err != nil {
		s.NotReady = err.Error()
	}
	r := n.env.Raft.Load()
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
	oldest := v.Journal().Read(log.Query{From: event.Position(v.Floor), WithBlobChunks: true})
	if !oldest.Next() {
		return 0 // the window is empty, or retention has just deleted the event
	}
	return max(0, time.Duration(n.env.Clocks.Now()-oldest.Record().Stamp))
}

// addMembers adds the cluster members and any pending membership change to s.
func (n *Node) addMembers(s *Status, r *raft.Raft) error {
	members, err := n.members.rows()
	if err != nil {
		return err
	}
	reports, now := n.health.Reports.All(), time.Now()
	leading := s.Role == "leader"
	servers := r.GetConfiguration().Configuration().Servers
	for _, trip := range n.health.RoundTrips(servers, reports) {
		s.RoundTrips = append(s.RoundTrips, RoundTrip(trip))
	}
	s.Warnings = n.cfg.timeoutWarnings(s.RoundTrips)
	for _, server := range servers {
		m := MemberStatus{
			ServerID:    string(server.ID),
			RaftAddress: n.members.PeerAddress(server.ID),
			APIURL:      n.env.URLOf(server.ID, members[string(server.ID)]),
			Voter:       server.Suffrage == raft.Voter,
			Leader:      string(server.ID) == s.LeaderID,
			Pulse:       Pulse(n.health.PulseOf(server.ID, reports, now)),
		}
		if leading && server.ID != n.env.ServerID {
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

// ErrNoVote means that this node serves requests, but does not count towards the cluster's quorum.
var ErrNoVote = event.Errorf(event.CodeUnavailable, "this node has no vote: it is joining the cluster, or was removed")

// Ready returns nil if this node is in contact with its cluster and is a voter. Otherwise it returns why the node
// should get no requests.
//
// If you replace nodes one by one, wait until each new node is ready. Until then, the cluster cannot afford to lose
// another node.
func (n *Node) Ready() error {
	if err := n.env.InTouch(); err != nil {
		return err
	}
	if err := n.env.BelowFloor(); err != nil {
		return err
	}
	term := n.env.LeadsIn()
	if term != 0 && !n.writes.proposer.OpenIn(term) {
		return shared.ErrNotReadyToLead()
	}
	if term == 0 && n.reads.LagsAfterAbsence() {
		return reads.ErrLagsAfterAbsence
	}
	votes, err := n.members.hasVote()
	if err == nil && !votes {
		err = ErrNoVote
	}
	return err
}

// View returns a consistent, read-only view of the state and the journal. Close the view soon, and do no network I/O
// while it is open.
func (n *Node) View() *core.View { return n.env.Core.View() }

// Alarm raises an alarm or updates its description. The first string is the key that identifies the alarm, and the
// second string is the description. The alarm appears in the log and the status.
func (n *Node) Alarm(subject, what string) { n.env.Alarms.Raise(subject, what) }

// AddAlarms adds alarms to the status. Anyone may read an alarm that has no Object.
func (s *Status) AddAlarms(alarms ...core.PrivateAlarm) {
	for _, alarm := range alarms {
		if alarm.Object != "" {
			s.PrivateAlarms[len(s.Alarms)] = alarm
		}
		s.Alarms = append(s.Alarms, alarm.Text)
	}
}

// PrivateAlarm is like Alarm, but callers need a permission to read the description.
func (n *Node) PrivateAlarm(subject string, alarm core.PrivateAlarm) {
	n.env.Alarms.RaisePrivate(subject, alarm)
}

// ClearAlarm ends the alarm that was raised with the given key.
func (n *Node) ClearAlarm(subject string) { n.env.Alarms.Clear(subject) }

// ClearAlarms ends all alarms whose keys begin with the given prefix (kind). Alarms whose keys are in the given list
// stay active.
func (n *Node) ClearAlarms(kind string, keep []string) { n.env.Alarms.ClearOthers(kind, keep) }

// Quarantined returns the number of damaged files and directories in the node's quarantine folder. These items stay
// until an operator deletes them. So, unlike the node's counters, the number survives the restart that corruption
// causes.
func (n *Node) Quarantined() (int, error) { return n.env.Data.Quarantined() }

// MaxClockSkew is how far a node's clock may differ from the cluster's time before an alarm is raised.
const MaxClockSkew = health.MaxClockSkew

// RoundTrip is the network's round-trip time between two cluster members, as measured by the member From.
type RoundTrip struct {
	From, To string // server ids
	Time     time.Duration
}

// timeoutWarnings returns a warning if this node's timeouts are too short for the longest round trip.
func (c *Config) timeoutWarnings(trips []RoundTrip) []string {
	var longest time.Duration
	for _, trip := range trips {
		longest = max(longest, trip.Time)
	}
	shortest, needed := min(c.HeartbeatTimeout, c.ElectionTimeout, c.LeaseTimeout), health.TripsPerTimeout*longest
	if shortest >= needed {
		return nil
	}
	const step = 500 * time.Millisecond
	return []string{fmt.Sprintf("a timeout of %v is too short for round trips of %v, so brief delays can cause elections; "+
		"set heartbeat-timeout and election-timeout to %v and lease-timeout to auto on every node",
		shortest, longest.Round(time.Millisecond), needed.Truncate(step)+step)}
}
