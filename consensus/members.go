package consensus

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/files"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/consensus/internal/succession"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
)

// members is the part of a node that finds the cluster and the other members. It also adds, replaces and removes
// members.
type members struct {
	env    shared.Env
	peers  membersNetwork
	self   self
	writes executor

	isEmpty     func() (bool, error) // this node has neither raft log nor state
	resyncing   func() bool          // this node's state is damaged and not yet replaced
	bootstrap   func(raft.Configuration) error
	handOver    func(context.Context)
	canHandOver func(*raft.Raft) bool
	losesSpace  func([]raft.Server, raft.ServerID) string // see Health.LosesSpace

	addresses     *addresses
	roster        []string                // the other nodes' addresses, as last saved to the disk
	introductions map[string]Introduction // the peers' answers during findCluster, by node name
	strayOnce     sync.Once               // several members may call at once
	startsAlone   atomic.Bool             // the node is waiting before it creates a cluster of one node

	changing chan struct{} // a lock, held while the leader begins a membership change or takes one of its steps
	driver   driver        // guarded by changing
}

func newMembers(s shared.Env, cfg Config, peers membersNetwork, storage *files.Files, writes executor, sc *succession.Succession) *members {
	principal := ""
	if cfg.Security != nil {
		principal = "node/" + cfg.Name
	}
	ms := &members{
		env: s, peers: peers, writes: writes,
		self: self{
			name: cfg.Name, principal: principal, address: cfg.RaftAdvertise, peers: cfg.Peers, seeds: cfg.Seeds, replace: cfg.Replace,
			process: rand.Text(), level: cfg.FeatureLevel, election: cfg.ElectionTimeout, bootstrapDelay: cfg.BootstrapDelay,
			staysAlone: cfg.StaysAlone, archive: cfg.Archive.Store,
		},
		isEmpty:     storage.IsEmpty,
		resyncing:   storage.Resyncing,
		bootstrap:   storage.Bootstrap,
		handOver:    sc.HandOver,
		canHandOver: sc.CanHandOver,
		changing:    make(chan struct{}, 1),
	}
	ms.driver.members = ms
	return ms
}

// open loads the cluster members' addresses that were saved before the restart. It refuses the data directory of a
// cluster that was created by mistake.
func (ms *members) open() error {
	if err := ms.refuseStray(); err != nil {
		return err
	}
	if _, err := ms.env.LoadNote(rosterFile, &ms.roster); err != nil {
		return err
	}
	ms.addresses = newAddresses(ms.self.address, ms.self.peers, ms.roster)
	return nil
}

// self has this node's membership settings; see Config.
type self struct {
	name, address string
	process       string // random; tells this process from another one with the same server id
	principal     string // the identity in a request to join; empty without certificates
	peers         []Peer
	seeds         func(context.Context) []string
	replace       string
	level         uint32        // highest feature level that this binary supports
	election      time.Duration // Raft's election timeout

	bootstrapDelay time.Duration
	staysAlone     bool
	archive        objects.Store // nil if there is none
}

// membersNetwork has the methods of Network that the type members uses.
type membersNetwork interface {
	Go(peer raft.ServerID, kind byte, payload []byte, done func(reply []byte, err error))
	Introduce(ctx context.Context, address string, own Introduction) (Introduction, error)
	LastAck(id raft.ServerID) time.Time
	Match(id raft.ServerID) uint64
}

// executor executes the commits that change the cluster's membership. The type writes implements it.
type executor interface {
	submitInternal(build func(waiter uint64) []byte, done func(result []byte, err *event.Error))
	execute(ctx context.Context, build func(waiter uint64) []byte) error
}

// rows returns the member records in the replicated state, keyed by server id.
func (ms *members) rows() (map[string]core.Member, error) {
	v := ms.env.Core.View()
	defer v.Close()
	list, err := v.Members()
	if err != nil {
		return nil, err
	}
	members := make(map[string]core.Member, len(list))
	for _, m := range list {
		members[m.ServerID] = m
	}
	return members, nil
}

// hasVote reports whether this node is a voter in both the applied and the latest Raft configuration. The applied
// configuration is known to be committed, but the latest may already remove the node.
func (ms *members) hasVote() (bool, error) {
	if !ms.env.Votes() {
		return false, nil
	}
	v := ms.env.Core.View()
	defer v.Close()
	_, configuration, err := v.Configuration()
	if err != nil || configuration == nil {
		return false, err
	}
	members, err := decodeServers(configuration)
	return slices.Contains(members, InspectedMember{ServerID: string(ms.env.ServerID), Voter: true}), err
}

// refuseRemoved refuses the calls of a node that was removed from the cluster. The Introduction message is exempt,
// because its reply tells the caller of the removal.
//
// Calls from an unknown node are accepted: this node may lag behind, and the caller may be the new leader.
func (ms *members) refuseRemoved(from raft.ServerID) error {
	view := ms.env.Core.View()
	defer view.Close()
	row, err := view.Member(string(from))
	if err == nil && row.Removed {
		err = fmt.Errorf("%s was removed from the cluster", from)
	}
	return err
}

// has reports whether a server is in the latest Raft configuration that this node knows. On the leader, that
// configuration is up to date.
func (ms *members) has(id raft.ServerID) bool {
	for _, s := range ms.env.Raft.Load().GetConfiguration().Configuration().Servers {
		if s.ID == id {
			return true
		}
	}
	return false
}
