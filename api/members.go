package api

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
)

func addMembers(t *table) {
	unary(t, edriv1connect.ClusterRemoveMemberProcedure, decoded((*service).removeMember), part(core.Control, core.PartMembers).audited("edri.members.changing"))
	unary(t, edriv1connect.ClusterReplaceMemberProcedure, decoded((*service).replaceMember), part(core.Control, core.PartMembers).audited("edri.replacement.expected"))
	unary(t, edriv1connect.ClusterResumeProcedure, (*service).resume, part(core.Control, core.PartStatus).audited("edri.cluster.resumed"))
}

func (s *service) removeMember(ctx context.Context, request *edriv1.RemoveMemberRequest) (*edriv1.MemberResponse, error) {
	id, err := s.cfg.Node.RemoveMember(ctx, request.Member, request.Force)
	if err != nil {
		return nil, err
	}
	return &edriv1.MemberResponse{ServerId: id}, nil
}

func (s *service) replaceMember(ctx context.Context, request *edriv1.ReplaceMemberRequest) (*edriv1.MemberResponse, error) {
	set := s.cfg.Node.ExpectReplacement
	if request.Cancel {
		set = s.cfg.Node.ForgetReplacement
	}
	id, err := set(ctx, request.Member, request.NodeName)
	if err != nil {
		return nil, err
	}
	return &edriv1.MemberResponse{ServerId: id}, nil
}

func (s *service) resume(ctx context.Context, _ *wire.Frame[edriv1.ResumeRequest]) (*edriv1.ResumeResponse, error) {
	return &edriv1.ResumeResponse{}, s.cfg.Node.Resume(ctx)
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
