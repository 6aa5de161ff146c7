package consensus

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// joinAgain is how often a node that was accepted, but does not vote yet and hears
// of no leader, asks again: the change may have been given up meanwhile.
const joinAgain = time.Second

// requestJoin asks the cluster once to take this node in. An empty why means that the
// cluster will, or has; an error means that it never will.
//
// It asks the leader, through any members that answer: the followers' and this node's
// own knowledge of the members may be old.
func (ms *members) requestJoin() (why string, err error) {
	const noAnswer = "no member of the cluster answers"
	why, known := noAnswer, false
	asked := map[string]bool{"": true}
	for _, address := range ms.seeds() {
		in, err := ms.introduceAt(address)
		if err != nil && why == noAnswer {
			why = fmt.Sprintf("%s, such as %s: %v", noAnswer, address, err)
		}
		if err != nil || in.ServerID == string(ms.serverID) {
			continue
		}
		if in.Feature > ms.self.level {
			return "", core.TooOld(in.Feature, ms.self.level)
		}
		if in.Removed {
			return "", fmt.Errorf("%w: %s reports the removal of %s; to join as a new node, empty the data directory", ErrRemoved, in.ServerID, ms.serverID)
		}
		known = known || in.knows(ms.serverID)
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
		return "", nil // without a leader: it may be this node that is needed to have one
	}
	return why, nil
}

// askToJoin asks who leads.
func (ms *members) askToJoin(leader raft.ServerID) (why string, err error) {
	ctx, cancel := context.WithTimeout(AskedBy(ms.lifetime, ms.self.principal), answerPatience)
	defer cancel()
	q := memberRequest{
		Op: memberJoin, Server: string(ms.serverID), Address: ms.self.address, Replace: ms.self.replace, Feature: ms.self.level,
	}
	if epoch := ms.core.Load().Meta().Epoch; !epoch.IsZero() {
		q.Epoch = epoch.String()
	}
	_, err = ms.askMember(ctx, leader, q)
	return joinVerdict(err)
}

// joinVerdict tells temporary refusals (why) from final ones.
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

// seeds are the raft addresses to ask.
func (ms *members) seeds() []string {
	found := ms.addresses.all(nil)
	if ms.self.seeds != nil {
		found = append(ms.self.seeds(ms.lifetime), found...)
	}
	return found
}

// keepJoining asks until this node votes, as far as it knows, whenever it hears of
// no leader: one that counts this node a member sends to it. A node that was silent
// for long on its way in was given up, which nobody could tell it.
func (ms *members) keepJoining() error {
	told := ""
	for !ms.votes() {
		if !ms.pause(joinAgain) {
			return nil
		}
		if _, leader := ms.raft.Load().LeaderWithID(); leader != "" {
			continue
		}
		why, err := ms.requestJoin()
		if err != nil {
			return err
		}
		if why != "" && why != told {
			ms.logger.Info("waiting to be taken in", "reason", why)
			told = why
		}
	}
	return nil
}

// hasPeers reports whether there is somebody to ask, by the configuration and the
// roster: the state, which also has the others' addresses, may be damaged.
func (ms *members) hasPeers() bool { return ms.self.seeds != nil || len(ms.addresses.all(nil)) > 0 }
