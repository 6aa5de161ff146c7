package clusterapi

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

func registerMembers(t *rpc.Table) {
	rpc.Unary(t, rpcnames.ClusterRemoveMemberProcedure, rpc.Decoded(removeMember), auth.Part(core.Control, core.PartMembers).Audited("edri.members.changing"))
	rpc.Unary(t, rpcnames.ClusterReplaceMemberProcedure, rpc.Decoded(replaceMember), auth.Part(core.Control, core.PartMembers).Audited("edri.replacement.expected"))
	rpc.Unary(t, rpcnames.ClusterResumeProcedure, resume, auth.Part(core.Control, core.PartStatus).Audited("edri.cluster.resumed"))
}

func removeMember(ctx context.Context, s *backend.Service, request *edriv1.RemoveMemberRequest) (*edriv1.MemberResponse, error) {
	id, err := s.Config.Node.RemoveMember(ctx, request.Member, request.Force)
	if err != nil {
		return nil, err
	}
	return &edriv1.MemberResponse{ServerId: id}, nil
}

func replaceMember(ctx context.Context, s *backend.Service, request *edriv1.ReplaceMemberRequest) (*edriv1.MemberResponse, error) {
	set := s.Config.Node.ExpectReplacement
	if request.Cancel {
		set = s.Config.Node.ForgetReplacement
	}
	id, err := set(ctx, request.Member, request.NodeName)
	if err != nil {
		return nil, err
	}
	return &edriv1.MemberResponse{ServerId: id}, nil
}

func resume(ctx context.Context, s *backend.Service, _ *wire.Frame[edriv1.ResumeRequest]) (*edriv1.ResumeResponse, error) {
	return &edriv1.ResumeResponse{}, s.Config.Node.Resume(ctx)
}

// silence is how long ago a member answered, -1 for never.
func silenceOf(at time.Time) int64 {
	if at.IsZero() {
		return -1
	}
	return time.Since(at).Milliseconds()
}

var changeKinds = map[core.ChangeKind]string{
	core.ChangeJoin: "join", core.ChangeRemove: "remove", core.ChangeReplace: "replace",
}

// addChanges adds the changes of members that are under way.
func addChanges(response *edriv1.StatusResponse, status consensus.Status) {
	if c := status.Change; c != nil {
		response.Change = &edriv1.MemberChange{Text: c.String(), Kind: changeKinds[c.Kind], NewId: c.New, OldId: c.Old, Began: c.Began}
	}
	for _, name := range slices.Sorted(maps.Keys(status.Expected)) {
		response.Replacements = append(response.Replacements, &edriv1.Replacement{NodeName: name, OldId: status.Expected[name]})
	}
}
