package consensus

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/errorwire"
)

// memberRequest asks the leader for a membership change. It is sent as JSON in a request of peercall.KindMembers.
type memberRequest struct {
	Op      string `json:"op"`                // one of the constants below
	Server  string `json:"server"`            // name or server id
	Address string `json:"address,omitempty"` // for memberJoin: the node's Raft address
	Replace string `json:"replace,omitempty"` // for memberJoin: name or server id of the member to replace
	Feature uint32 `json:"feature,omitempty"` // for memberJoin: highest feature level that the node supports
	Epoch   string `json:"epoch,omitempty"`   // for memberJoin: epoch of the node's state, if it has a state
	Name    string `json:"name,omitempty"`    // for memberExpect: name of the new node; empty means the old name
	Force   bool   `json:"force,omitempty"`   // for memberRemove: remove the node even if the quorum is lost
	By      string `json:"by,omitempty"`      // the principal that asks for the change; see AskedBy
}

const (
	memberJoin   = "join"
	memberRemove = "remove"
	memberExpect = "expect"
	memberForget = "forget" // cancels memberExpect
)

// memberReply is the leader's answer to a memberRequest.
type memberReply struct {
	Server string `json:"server,omitempty"` // id of the server that the request referred to
	Number uint64 `json:"number,omitempty"` // number of the pending change; 0 if there is nothing to wait for
}

// askMember sends a request for a membership change to the leader, which may be this node.
func (ms *members) askMember(ctx context.Context, leader raft.ServerID, q memberRequest) (memberReply, error) {
	if leader == ms.env.ServerID {
		return ms.changeMembers(ctx, q)
	}
	q.By = askerOf(ctx)
	payload, err := json.Marshal(q)
	if err != nil {
		return memberReply{}, fmt.Errorf("encode request: %w", err)
	}
	type outcome struct {
		reply []byte
		err   error
	}
	done := make(chan outcome, 1)
	ms.peers.Go(leader, peercall.KindMembers, payload, func(reply []byte, err error) { done <- outcome{reply, err} })
	select {
	case got := <-done:
		if got.err != nil {
			return memberReply{}, event.Errorf(event.CodeUnavailable, "ask the leader: %v", got.err)
		}
		return parseMemberReply(got.reply)
	case <-ctx.Done():
		return memberReply{}, event.Errorf(event.CodeUnavailable, "ask the leader: %v", ctx.Err())
	}
}

func parseMemberReply(b []byte) (memberReply, error) {
	if len(b) == 0 {
		return memberReply{}, peercall.ErrBadReply
	}
	if b[0] == peercall.ReplyError {
		refused, err := errorwire.Decode(b[1:])
		if err != nil {
			return memberReply{}, fmt.Errorf("decode error: %w", err)
		}
		return memberReply{}, refused
	}
	var r memberReply
	if err := json.Unmarshal(b[1:], &r); err != nil {
		return memberReply{}, fmt.Errorf("decode reply: %w", err)
	}
	return r, nil
}

func (ms *members) serveMembers(payload []byte, reply func([]byte)) {
	ctx, cancel := context.WithTimeout(ms.env.Lifetime, peercall.AnswerPatience)
	defer cancel()
	var q memberRequest
	if err := json.Unmarshal(payload, &q); err != nil {
		reply(peercall.ErrorReply(event.Errorf(event.CodeInvalid, "request about members: %v", err)))
		return
	}
	r, err := ms.changeMembers(AskedBy(ctx, q.By), q)
	var b []byte
	if err == nil {
		b, err = json.Marshal(r)
	}
	var refused *event.Error
	switch {
	case errors.As(err, &refused):
		reply(peercall.ErrorReply(refused))
		return
	case err != nil:
		reply(peercall.ErrorReply(event.Errorf(event.CodeInternal, "%v", err)))
		return
	}
	reply(append([]byte{peercall.ReplyOK}, b...))
}

// changeMembers begins a membership change on the leader. Repeating a request is safe.
func (ms *members) changeMembers(ctx context.Context, q memberRequest) (memberReply, error) {
	unlock, err := ms.lockChanges(ctx)
	if err != nil {
		return memberReply{}, err
	}
	defer unlock()
	if !ms.env.Leads() {
		return memberReply{}, event.Errorf(event.CodeNotLeader, "this node does not lead")
	}
	known, err := ms.knownMembers()
	if err != nil {
		return memberReply{}, err
	}
	switch q.Op {
	case memberJoin:
		return ms.beginJoin(ctx, known, q)
	case memberRemove:
		return ms.beginRemove(ctx, known, q)
	case memberExpect, memberForget:
		return ms.setExpectation(ctx, known, q)
	}
	return memberReply{}, event.Errorf(event.CodeInvalid, "unknown request %q about members", q.Op)
}

func (ms *members) beginJoin(ctx context.Context, known knownMembers, q memberRequest) (memberReply, error) {
	id := raft.ServerID(q.Server)
	if level := ms.env.Core.Load().FeatureLevel(); q.Feature < level {
		// The joining node learns the cluster's feature level when it next contacts a node, and then stops.
		return memberReply{}, event.Errorf(event.CodeUnavailable, "the cluster has feature level %d, but the binary of %s supports only up to %d; upgrade that node", level, id, q.Feature)
	}
	if epoch := ms.env.Core.Load().Meta().Epoch.String(); q.Epoch != "" && q.Epoch != epoch {
		return memberReply{}, event.Errorf(event.CodeInvalid, "%s has the history of epoch %s, but this cluster has epoch %s; to join, empty its data directory", id, q.Epoch, epoch)
	}
	if known.removed[q.Server] {
		return memberReply{}, event.Errorf(event.CodeDenied, "%s was removed; to join as a new node, empty its data directory", id)
	}
	if known.pending != nil && known.pending.New == q.Server || known.suffrage(id) == raft.Voter {
		return memberReply{Server: q.Server}, nil
	}
	change := core.Change{Kind: core.ChangeJoin, New: q.Server, Address: q.Address}
	old := q.Replace
	if old == "" {
		old = known.expected[datadir.NodeName(id)]
	}
	switch at, err := known.find(old); {
	case old == "":
	case err == nil:
		change.Kind, change.Old = core.ChangeReplace, string(at)
	case known.gone(old) == "":
		return memberReply{}, err
	}
	for _, s := range known.servers {
		rival := change.Kind == core.ChangeReplace && s.ID == known.joiner() // it may give way
		if s.ID != id && datadir.NodeName(s.ID) == datadir.NodeName(id) && string(s.ID) != change.Old && !rival {
			return memberReply{}, event.Errorf(event.CodeExists, "there is a node %s already; if its disk is gone for good, run 'edri cluster replace %s' and start this node again",
				s.ID, datadir.NodeName(id))
		}
	}
	if change.Kind == core.ChangeJoin && ms.self.staysAlone && len(known.servers) == 1 {
		return memberReply{}, event.Errorf(event.CodeInvalid, "the setting 'peers' of %s names no other node, so that node would create a "+
			"second cluster if it lost its disk; give it the setting 'join' with the API URLs of the new nodes, restart it, and start this node again",
			ms.self.name)
	}
	return ms.begin(ctx, known, change, q.Server)
}

func (ms *members) beginRemove(ctx context.Context, known knownMembers, q memberRequest) (memberReply, error) {
	id, err := known.withJoiner().find(q.Server)
	if err != nil {
		if gone := known.gone(q.Server); gone != "" {
			return memberReply{Server: gone}, nil // an earlier request has removed the member
		}
		return memberReply{}, err
	}
	if known.pending != nil && known.pending.Kind == core.ChangeRemove && known.pending.Old == string(id) {
		return memberReply{Server: string(id), Number: known.pending.Number}, nil
	}
	rest := known.without(id)
	if shared.CountVoters(rest) == 0 {
		return memberReply{}, event.Errorf(event.CodeCheckFailed, "%s is the last voter; add another node before you remove it", id)
	}
	if why := ms.losesQuorum(rest); why != "" && !q.Force {
		return memberReply{}, event.Errorf(event.CodeCheckFailed, "without %s the cluster has no quorum: %s", id, why)
	}
	return ms.begin(ctx, known, core.Change{Kind: core.ChangeRemove, Old: string(id), Force: q.Force}, string(id))
}

func (ms *members) setExpectation(ctx context.Context, known knownMembers, q memberRequest) (memberReply, error) {
	if known.pending != nil && known.pending.Kind == core.ChangeReplace {
		// A replacement that has no vote yet does not hold its name, unless the request can only mean that node.
		others := knownMembers{servers: known.without(known.joiner())}
		if _, err := others.find(q.Server); err == nil {
			known = others
		}
	}
	id, err := known.find(q.Server)
	if err != nil {
		return memberReply{}, err
	}
	name, old := q.Name, string(id)
	if name == "" {
		name = datadir.NodeName(id)
	}
	if q.Op == memberForget {
		old = ""
	} else if i := slices.IndexFunc(known.servers, func(s raft.Server) bool { return s.ID != id && datadir.NodeName(s.ID) == name }); i >= 0 {
		return memberReply{}, event.Errorf(event.CodeExists, "there is a node %s already; choose another name", known.servers[i].ID)
	}
	err = ms.writes.execute(ctx, func(waiter uint64) []byte { return core.ExpectCommit(name, old, waiter) })
	return memberReply{Server: string(id)}, err
}

func (ms *members) begin(ctx context.Context, known knownMembers, c core.Change, server string) (memberReply, error) {
	if err := ms.driver.makeWay(known, c); err != nil {
		return memberReply{}, event.Errorf(event.CodeUnavailable, "end the pending change of the members: %v", err)
	}
	if err := ms.writes.execute(ctx, func(waiter uint64) []byte { return core.BeginChangeCommit(c, waiter) }); err != nil {
		return memberReply{}, err
	}
	known, err := ms.knownMembers()
	if err != nil {
		return memberReply{}, err
	}
	if known.pending == nil || !known.pending.Same(c) {
		return memberReply{Server: server}, nil // the change has already ended
	}
	ms.env.Logger.Info("change of the members begins", "change", known.pending.String())
	return memberReply{Server: server, Number: known.pending.Number}, nil
}
