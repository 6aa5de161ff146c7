package consensus

import (
	"context"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/event"
)

// RemoveMember permanently removes the member with the given name or server id, waits until it is removed, and returns
// its server id.
//
// The error has the code "check_failed" if the cluster would lose its quorum, unless the removal is forced. It has the
// code "unavailable" while another membership change is in progress, unless that change gives way (see
// members_precedence.go). If ctx ends first, the removal continues.
func (ms *members) RemoveMember(ctx context.Context, server string, force bool) (string, error) {
	r, err := ms.askLeader(ctx, memberRequest{Op: memberRemove, Server: server, Force: force})
	if err != nil || r.Number == 0 {
		return r.Server, err
	}
	return r.Server, ms.awaitChange(ctx, r.Number)
}

// ExpectReplacement announces that a new node will replace a cluster member. It returns that member's server id, and is
// safe to repeat.
//
// The first string (server) is the old member's name or server id. The second string is the name with which the new
// node will join. If it is empty, the new node must join with the old member's name.
func (ms *members) ExpectReplacement(ctx context.Context, server, name string) (string, error) {
	r, err := ms.askLeader(ctx, memberRequest{Op: memberExpect, Server: server, Name: name})
	return r.Server, err
}

// ForgetReplacement cancels ExpectReplacement, if the new node has not asked to join yet.
func (ms *members) ForgetReplacement(ctx context.Context, server, name string) (string, error) {
	r, err := ms.askLeader(ctx, memberRequest{Op: memberForget, Server: server, Name: name})
	return r.Server, err
}

func (ms *members) askLeader(ctx context.Context, q memberRequest) (memberReply, error) {
	r := ms.env.Raft.Load()
	if r == nil {
		return memberReply{}, event.Errorf(event.CodeUnavailable, "the node is starting")
	}
	_, leader := r.LeaderWithID()
	if leader == "" {
		return memberReply{}, event.Errorf(event.CodeUnavailable, "no leader is known")
	}
	return ms.askMember(ctx, raft.ServerID(leader), q)
}

// awaitChange waits until this node's state shows that the membership change with the given number has ended.
func (ms *members) awaitChange(ctx context.Context, number uint64) error {
	for {
		changed := ms.env.Progress.Watch()
		v := ms.env.Core.View()
		ended, reason, err := v.LastChange()
		v.Close()
		switch {
		case err != nil:
			return err
		case ended == number && reason != "":
			return event.Errorf(event.CodeCheckFailed, "the change of members was given up: %s", reason)
		case ended >= number:
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return event.Errorf(event.CodeDeadlineExceeded, "the change is still in progress; follow it with 'edri cluster status': %v", ctx.Err())
		case <-ms.env.Closing:
			return event.Errorf(event.CodeUnavailable, "the node is stopping")
		}
	}
}
