package consensus

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/consensus/internal/keeper"
	"github.com/edri-io/edri/event"
)

// discoverInterval is how often a node asks its peers again while it has not found its cluster.
const discoverInterval = 200 * time.Millisecond

// ErrForeignDisk means that the cluster has a member with this node's name but a different data directory. This node's
// directory was emptied, so the node has lost its votes and entries.
var ErrForeignDisk = errors.New("the cluster knows this node with a different data directory")

// ErrNotMember means that the peers have a cluster that this node does not belong to.
var ErrNotMember = errors.New("the cluster does not know this node")

func (ms *members) findCluster() error {
	empty, err := ms.isEmpty()
	if err != nil {
		return err
	}
	if !empty {
		return ms.refuseOldMembers()
	}
	told := ""
	for {
		decision, why, err := ms.decide()
		if err == nil && decision == joinAsNew {
			why, err = ms.requestJoin()
			if err == nil && why == "" {
				decision = joinExisting
			}
		}
		if err != nil || decision == joinExisting {
			return err
		}
		if decision == makeCluster {
			return ms.createCluster()
		}
		if why != told {
			ms.env.Logger.Info("waiting for the cluster", "reason", why)
			told = why
		}
		ms.env.SetWaiting(why)
		if !ms.env.Pause(discoverInterval) {
			return ms.env.Lifetime.Err()
		}
	}
}

// createCluster bootstraps a new cluster. A node without other peers cannot ask whether it already has a cluster, so it
// first waits for a call from that cluster; see detectEmptiedDisk.
func (ms *members) createCluster() error {
	if len(ms.self.peers) == 1 && ms.self.bootstrapDelay > 0 {
		ms.startsAlone.Store(true)
		ms.env.SetWaiting("checking that no existing cluster has this node as a member")
		if !ms.env.Pause(ms.self.bootstrapDelay) {
			return ms.env.Lifetime.Err()
		}
		ms.startsAlone.Store(false)
		if ms.env.HasFailed() {
			return ErrForeignDisk
		}
	}
	if err := ms.refuseUsedArchive(); err != nil {
		return err
	}
	return ms.bootstrap(ms.firstConfiguration())
}

// refuseUsedArchive returns an error if the archive has the backups of a cluster. This node then has probably lost its
// data, or its volume is not mounted.
func (ms *members) refuseUsedArchive() error {
	if ms.self.archive == nil {
		return nil
	}
	others := keeper.OtherClusters(ms.env.Lifetime, ms.self.archive, event.Epoch{})
	if len(others) == 0 {
		return ms.env.Lifetime.Err()
	}
	return fmt.Errorf("this node has no data, but its archive has the backups of a cluster (epoch %s); mount the data directory, "+
		"or run 'edri restore --archive'. To create a new cluster, give it an archive of its own", strings.Join(others, ", "))
}

type decision int

const (
	keepWaiting decision = iota
	joinExisting
	joinAsNew
	makeCluster
)

// decide asks each peer once, and decides whether this node, which has no data yet, joins a cluster, creates one, or
// waits. If the decision is keepWaiting, the second result gives the reason.
func (ms *members) decide() (d decision, why string, err error) {
	if ms.self.seeds != nil {
		return joinAsNew, "", nil
	}
	ms.introductions = map[string]Introduction{ms.self.name: {ServerID: string(ms.env.ServerID), Empty: true}}
	for _, p := range ms.self.peers {
		if p.Name == ms.self.name {
			continue
		}
		in, err := ms.introduceAt(p.Address)
		if err != nil {
			why = cmp.Or(why, fmt.Sprintf("%s at %s does not answer: %v", p.Name, p.Address, err))
			continue
		}
		if datadir.NodeName(raft.ServerID(in.ServerID)) != p.Name {
			return keepWaiting, "", fmt.Errorf("%s is node %q, not %q", p.Address, datadir.NodeName(raft.ServerID(in.ServerID)), p.Name)
		}
		if err := ms.checkLevels(in); err != nil {
			return keepWaiting, "", err
		}
		if !in.Empty && len(in.Members) > 0 {
			return ms.decideAmong(in)
		}
		if !in.Empty {
			why = cmp.Or(why, p.Name+" has data but does not know its cluster yet")
			continue
		}
		if !slices.Equal(in.Peers, peerList(ms.self.peers)) {
			return keepWaiting, "", fmt.Errorf("%s was started with peers %v, this node with %v; give all nodes the same peers", p.Name, in.Peers, peerList(ms.self.peers))
		}
		ms.introductions[p.Name] = in
	}
	if why == "" && ms.self.peers[0].Name == ms.self.name {
		return makeCluster, "", nil
	}
	return keepWaiting, cmp.Or(why, ms.self.peers[0].Name+" makes the cluster"), nil
}

// decideAmong decides what a node without data does if a peer already belongs to a cluster. The node may join only if
// the cluster's bootstrap was interrupted, or if the node is expected as a replacement.
//
// The node gives up only if the leader confirms that neither case applies. A follower's answer is not enough, because
// the follower may not have applied all acknowledged entries yet.
func (ms *members) decideAmong(in Introduction) (d decision, why string, err error) {
	if in.Leader != in.ServerID && !in.knows(ms.env.ServerID) && !in.Expected {
		if in, why = ms.introduceToLeader(in); why != "" {
			return keepWaiting, why, nil
		}
	}
	if in.knows(ms.env.ServerID) {
		return joinExisting, "", nil
	}
	if in.Expected {
		return joinAsNew, "", nil
	}
	for _, m := range in.Members {
		if datadir.NodeName(raft.ServerID(m.ServerID)) == ms.self.name {
			return keepWaiting, "", fmt.Errorf("%w: %s knows %s, this is %s. An emptied disk cannot come back under its old name; "+
				"if it is gone for good, run 'edri cluster replace %s' and start this node again", ErrForeignDisk, in.ServerID, m.ServerID, ms.env.ServerID, ms.self.name)
		}
	}
	return keepWaiting, "", fmt.Errorf("%w: %s has no member %q; start it with --join and the API URL of a member", ErrNotMember, in.ServerID, ms.self.name)
}

// introduceToLeader contacts the leader that another node has named. It returns the leader's Introduction, which
// describes the cluster as the leader sees it. If that fails, the second result gives the reason.
func (ms *members) introduceToLeader(by Introduction) (leader Introduction, why string) {
	unknown := by.ServerID + " does not know this disk, and the cluster has no leader that could take it in"
	i := slices.IndexFunc(by.Members, func(m IntroducedMember) bool { return m.ServerID == by.Leader })
	if i < 0 {
		return Introduction{}, unknown
	}
	leader, err := ms.introduceAt(by.Members[i].Address)
	switch {
	case err != nil:
		return Introduction{}, fmt.Sprintf("the leader %s at %s does not answer: %v", by.Leader, by.Members[i].Address, err)
	case leader.Leader != leader.ServerID:
		return Introduction{}, unknown
	}
	return leader, ""
}

// firstConfiguration returns the Raft configuration of a new cluster, in which every peer is a voter.
func (ms *members) firstConfiguration() raft.Configuration {
	var configuration raft.Configuration
	for _, p := range ms.self.peers {
		configuration.Servers = append(configuration.Servers, raft.Server{
			Suffrage: raft.Voter,
			ID:       raft.ServerID(ms.introductions[p.Name].ServerID),
			Address:  raft.ServerAddress(ms.introductions[p.Name].ServerID), // the transport maps this id to host:port
		})
	}
	return configuration
}
