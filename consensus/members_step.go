package consensus

import (
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
)

// stepKind is one step of a membership change. A step changes Raft's configuration at most once.
type stepKind uint8

const (
	stepWait stepKind = iota
	stepAdd
	stepPromote
	stepRemoveOld
	stepHandOver
	stepEnd
)

var stepNames = [...]string{"wait", "add as non-voter", "promote to voter", "remove", "hand leadership over", "done"}

func (k stepKind) String() string { return stepNames[k] }

// step is the next action in a membership change. If the action is to wait, the step also has the reason (why). It also
// says whether the change is blocked (stuck), for example by a node that does not answer.
type step struct {
	do    stepKind
	why   string
	stuck bool
}

// changeFacts holds the facts that decide the next step of a membership change. They are collected again before each
// step, so a new leader can continue a change that another leader began.
type changeFacts struct {
	new, old    raft.ServerSuffrage // voting status of the joining and the leaving node; absent for a non-member
	newSilent   bool
	caughtUp    bool
	oldSilent   bool
	oldAnswers  bool   // on a new leader, both oldSilent and oldAnswers may be false for a while
	oldLeads    bool   // the leaving node leads and can transfer the leadership; if it cannot, it removes itself
	voters      int    // current number of voters
	addLoses    string // why promoting the new member would lose the quorum, or ""
	removeLoses string // why removing the old member would lose the quorum, or ""
	force       bool
}

// nextStep returns the next step of a membership change, which adds, replaces or removes a node.
//
// A replacement never reduces the number of failures that the cluster tolerates. If the old member is silent, it is
// removed before the new member is promoted, because with both as voters the quorum would be larger. If the old member
// answers, it is removed after the promotion.
func nextStep(kind core.ChangeKind, f changeFacts) step {
	if kind == core.ChangeRemove {
		return removeStep(f)
	}
	switch f.new {
	case absent:
		return step{do: stepAdd}
	case raft.Voter:
		if kind == core.ChangeJoin {
			return step{do: stepEnd}
		}
		return removeStep(f)
	}
	switch {
	case f.newSilent:
		return step{why: "the new node does not answer", stuck: true}
	case !f.caughtUp:
		return step{why: "the new node is catching up"}
	case f.old == raft.Voter && !f.oldSilent && !f.oldAnswers:
		return step{why: "whether the old node answers is not known yet"}
	case f.old == raft.Voter && f.oldSilent && f.voters > 1 && f.removeLoses == "":
		return step{do: stepRemoveOld}
	case f.addLoses != "":
		return step{why: fmt.Sprintf("another voter would leave no quorum: %s", f.addLoses), stuck: true}
	}
	return step{do: stepPromote}
}

func removeStep(f changeFacts) step {
	switch {
	case f.old == absent:
		return step{do: stepEnd}
	case f.old == raft.Voter && f.voters == 1:
		return step{why: "it is the last voter", stuck: true}
	case f.removeLoses != "" && !f.force:
		return step{why: fmt.Sprintf("its removal would leave no quorum: %s", f.removeLoses), stuck: true}
	case f.oldLeads:
		return step{do: stepHandOver}
	}
	return step{do: stepRemoveOld}
}

// catchUp detects when a new node has caught up. It notes the leader's last index, and measures how long the node takes
// to reach it. If the node needs no more than one election timeout, the node is close enough not to delay commits as a
// voter.
type catchUp struct {
	target uint64 // the index that the node must reach; 0 before the first check
	began  time.Time
}

func (c *catchUp) reached(match, last uint64, now time.Time, within time.Duration) bool {
	if c.target != 0 && match < c.target {
		return false
	}
	caught := c.target != 0 && now.Sub(c.began) <= within
	if !caught {
		c.target, c.began = last, now
	}
	return caught
}
