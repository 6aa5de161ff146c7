package consensus

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/event"
)

// joinAgain is how often an accepted node repeats its request to join, while it is not a voter and knows no leader. The
// leader may have abandoned the change meanwhile.
const joinAgain = time.Second

// requestJoin asks the cluster once to add this node. An error is a final refusal. Otherwise the returned string gives
// the reason to retry, or is empty if the cluster has accepted the node.
//
// It finds the leader through any member that answers. It asks the leader because the other nodes may have an outdated
// list of members.
func (ms *members) requestJoin() (why string, err error) {
	const noAnswer = "no member of the cluster answers"
	why, known := noAnswer, false
	asked := map[string]bool{"": true}
	for _, address := range ms.seeds() {
		in, err := ms.introduceAt(address)
		if err != nil && why == noAnswer {
			why = fmt.Sprintf("%s, such as %s: %v", noAnswer, address, err)
		}
		if err != nil || in.ServerID == string(ms.env.ServerID) {
			continue
		}
		if err := ms.checkLevels(in); err != nil {
			return "", err
		}
		if in.Removed {
			return "", fmt.Errorf("%w: %s reports the removal of %s; to join as a new node, empty the data directory", ErrRemoved, in.ServerID, ms.env.ServerID)
		}
		known = known || in.knows(ms.env.ServerID)
		if len(asked) == 1 {
			why = "the cluster has no leader"
		}
		if asked[in.Leader] {
			continue
		}
		asked[in.Leader] = true
		if why, err = ms.askToJoin(raft.ServerID(in.Leader)); err != nil || why == "" {
			return why, err
		}
	}
	if known {
		return "", nil // this node is already a member, and the cluster may need its vote to elect a leader
	}
	return why, nil
}

// askToJoin sends this node's request to join to the leader.
func (ms *members) askToJoin(leader raft.ServerID) (why string, err error) {
	ctx, cancel := context.WithTimeout(AskedBy(ms.env.Lifetime, ms.self.principal), peercall.AnswerPatience)
	defer cancel()
	q := memberRequest{
		Op: memberJoin, Server: string(ms.env.ServerID), Address: ms.self.address, Replace: ms.self.replace, Feature: ms.self.level,
	}
	if epoch := ms.env.Core.Load().Meta().Epoch; !epoch.IsZero() {
		q.Epoch = epoch.String()
	}
	_, err = ms.askMember(ctx, leader, q)
	return joinVerdict(err)
}

// joinVerdict classifies the error of a request to join the cluster. It returns a temporary failure as a string, and a
// permanent refusal as an error. Both results are empty if err is nil.
func joinVerdict(err error) (why string, final error) {
	var refused *event.Error
	if err == nil || !errors.As(err, &refused) {
		return textOf(err), nil
	}
	switch refused.Code {
	case event.CodeExists:
		return "", fmt.Errorf("%w: %w", ErrForeignDisk, err)
	case event.CodeDenied:
		return "", fmt.Errorf("%w: %w", ErrRemoved, err)
	case event.CodeInvalid, event.CodeNotFound:
		return "", fmt.Errorf("join the cluster: %w", err)
	}
	return err.Error(), nil
}

func textOf(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// seeds returns the Raft addresses at which this node looks for its cluster.
func (ms *members) seeds() []string {
	found := ms.addresses.all(nil)
	if ms.self.seeds != nil {
		found = append(ms.self.seeds(ms.env.Lifetime), found...)
	}
	return found
}

// keepJoining repeats the request to join until this node is a voter. It asks only while it knows no leader, because a
// leader contacts all its members.
//
// One request is not enough. If a joining node does not answer for a long time, the leader abandons the join and cannot
// tell the node.
func (ms *members) keepJoining() error {
	told := ""
	for !ms.env.Votes() {
		if !ms.env.Pause(joinAgain) {
			return nil
		}
		if _, leader := ms.env.Raft.Load().LeaderWithID(); leader != "" {
			continue
		}
		why, err := ms.requestJoin()
		if err != nil {
			return err
		}
		if why != "" && why != told {
			ms.env.Logger.Info("waiting to be taken in", "reason", why)
			told = why
		}
	}
	return nil
}

// hasPeers reports whether this node's settings or its saved addresses (members.json) name any other node. It does not
// rely on the addresses in the state, because the state may be damaged.
func (ms *members) hasPeers() bool { return ms.self.seeds != nil || len(ms.addresses.all(nil)) > 0 }
