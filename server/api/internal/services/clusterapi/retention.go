package clusterapi

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

func registerRetention(t *rpc.Table) {
	rpc.Unary(t, rpcnames.ClusterGetRetentionProcedure, rpc.Decoded(getRetention), auth.Part(core.Read, core.PartRetention).Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.ClusterSetRetentionProcedure, rpc.Decoded(setRetention), auth.Part(core.Control, core.PartRetention).Audited("edri.retention.set"))
	rpc.Unary(t, rpcnames.ClusterSetRetentionRuleProcedure, rpc.Decoded(setRetentionRule), auth.Part(core.Control, core.PartRetention).Audited("edri.retention.set"))
	rpc.Unary(t, rpcnames.ClusterPurgeStreamProcedure, rpc.Decoded(purgeStream), auth.Part(core.Control, core.PartRetention).Audited("edri.stream.purged"))
	rpc.Unary(t, rpcnames.ClusterEraseProcedure, rpc.Decoded(erase), auth.Part(core.Control, core.PartRetention).Audited("edri.erasure"))
}

func getRetention(ctx context.Context, s *backend.Service, request *edriv1.GetRetentionRequest) (*edriv1.RetentionResponse, error) {
	if err := s.AwaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	response, err := describeRetention(s)
	if err == nil && request.Holders {
		response.Holders, err = retentionHolders(s, auth.CallerOf(ctx))
	}
	return response, err
}

// nameOf returns an owner's name, or "" if the caller may not know it. Whoever controls retention
// knows all names but the ids of runs, which are the users' data.
func nameOf(c auth.Caller, o core.Owner) string {
	controls := o.Read.Object != core.Workflows && c.May(core.Control, core.Cluster, core.PartRetention)
	if controls || c.May(o.Read.Verb, o.Read.Object, o.Read.Name) {
		return o.Name
	}
	return ""
}

func retentionHolders(s *backend.Service, c auth.Caller) (list []*edriv1.RetentionHolder, err error) {
	v := s.Config.Node.View()
	defer v.Close()
	holders, err := v.Holders(s.Config.Node.Now())
	for _, h := range holders {
		list = append(list, &edriv1.RetentionHolder{
			StreamPrefix: h.StreamPrefix, TypePrefix: h.TypePrefix, Position: uint64(h.Position), Kind: h.Kind, Name: nameOf(c, h.Owner),
		})
	}
	return list, apierror.TryAgainIfCompacted(err)
}

func setRetention(ctx context.Context, s *backend.Service, request *edriv1.SetRetentionRequest) (*edriv1.RetentionResponse, error) {
	change, err := retentionChange(request)
	if err != nil {
		return nil, err
	}
	if change.Age != nil {
		if err := checkOverlapsNow(s, core.Rule{Age: *change.Age}); err != nil {
			return nil, err
		}
	}
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	if err := s.Config.Node.SetRetention(ctx, change); err != nil {
		return nil, err
	}
	return describeRetention(s) // this node has applied it
}

func retentionChange(request *edriv1.SetRetentionRequest) (consensus.RetentionChange, error) {
	change := consensus.RetentionChange{Bytes: request.Bytes, Events: request.Events, KeepRunHistory: request.KeepRunHistory}
	if request.Age != nil {
		if *request.Age < 0 {
			return change, event.Errorf(event.CodeInvalid, "age %d: is negative", *request.Age)
		}
		change.Age = new(time.Duration(*request.Age))
	}
	if change == (consensus.RetentionChange{}) {
		return change, event.Errorf(event.CodeInvalid, "nothing to set: give age, bytes, events or keep_run_history")
	}
	return change, change.Check()
}

func setRetentionRule(ctx context.Context, s *backend.Service, request *edriv1.SetRetentionRuleRequest) (*edriv1.RetentionResponse, error) {
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	rule := core.Rule{StreamPrefix: request.StreamPrefix, TypePrefix: request.TypePrefix, Age: time.Duration(request.Age)}
	if err := checkOverlapsNow(s, rule); err != nil {
		return nil, err
	}
	if err := s.Config.Node.SetRule(ctx, rule); err != nil {
		return nil, err
	}
	return describeRetention(s)
}

func describeRetention(s *backend.Service) (*edriv1.RetentionResponse, error) {
	v := s.Config.Node.View()
	defer v.Close()
	r, err := v.Retention()
	if err != nil {
		return nil, err
	}
	window, set, err := v.Setting(core.SettingWindow)
	if err != nil {
		return nil, err
	}
	if !set {
		window = core.DefaultWindow
	}
	rules, err := v.Rules()
	if err != nil {
		return nil, err
	}
	keeps, err := v.KeepsRunHistory()
	if err != nil {
		return nil, err
	}
	response := &edriv1.RetentionResponse{
		Age: int64(r.Age), Bytes: r.Bytes, Events: r.Events, PurgesRunHistory: !keeps,
		FirstPosition: uint64(v.Mark.First), LastPosition: uint64(v.Mark.Last), Window: window,
	}
	for _, r := range rules {
		response.Rules = append(response.Rules, &edriv1.RetentionRule{
			StreamPrefix: r.StreamPrefix, TypePrefix: r.TypePrefix, Age: int64(r.Age), Through: uint64(r.Through),
		})
	}
	return response, nil
}

func erase(ctx context.Context, s *backend.Service, _ *edriv1.EraseRequest) (*edriv1.EraseResponse, error) {
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	position, err := s.Config.Node.Erase(ctx)
	if err != nil {
		return nil, err
	}
	return &edriv1.EraseResponse{Position: uint64(position)}, nil
}

func purgeStream(ctx context.Context, s *backend.Service, request *edriv1.PurgeStreamRequest) (*edriv1.PurgeStreamResponse, error) {
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	if err := s.Config.Node.PurgeStream(ctx, request.Stream, event.Revision(request.Before)); err != nil {
		return nil, err
	}
	return &edriv1.PurgeStreamResponse{}, nil
}
