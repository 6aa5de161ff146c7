package api

import (
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

func addRetention(t *table) {
	unary(t, edriv1connect.ClusterGetRetentionProcedure, decoded((*service).getRetention), part(core.Read, core.PartRetention).unaudited(onlyReads))
	unary(t, edriv1connect.ClusterSetRetentionProcedure, decoded((*service).setRetention), part(core.Control, core.PartRetention).audited("edri.retention.set"))
	unary(t, edriv1connect.ClusterSetRetentionRuleProcedure, decoded((*service).setRetentionRule), part(core.Control, core.PartRetention).audited("edri.retention.set"))
	unary(t, edriv1connect.ClusterPurgeStreamProcedure, decoded((*service).purgeStream), part(core.Control, core.PartRetention).audited("edri.stream.purged"))
	unary(t, edriv1connect.ClusterEraseProcedure, decoded((*service).erase), part(core.Control, core.PartRetention).audited("edri.erasure"))
}

func (s *service) getRetention(ctx context.Context, request *edriv1.GetRetentionRequest) (*edriv1.RetentionResponse, error) {
	if err := s.awaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	response, err := s.retention()
	if err == nil && request.Holders {
		response.Holders, err = s.retentionHolders(callerOf(ctx))
	}
	return response, err
}

// nameOf returns an owner's name, or "" if the caller may not know it. Whoever controls retention
// knows all names but the ids of runs, which are the users' data.
func (c caller) nameOf(o core.Owner) string {
	controls := o.Read.Object != core.Workflows && c.may(core.Control, core.Cluster, core.PartRetention)
	if controls || c.may(o.Read.Verb, o.Read.Object, o.Read.Name) {
		return o.Name
	}
	return ""
}

func (s *service) retentionHolders(c caller) (list []*edriv1.RetentionHolder, err error) {
	v := s.cfg.Node.View()
	defer v.Close()
	holders, err := v.Holders(s.cfg.Node.Now())
	for _, h := range holders {
		list = append(list, &edriv1.RetentionHolder{
			StreamPrefix: h.StreamPrefix, TypePrefix: h.TypePrefix, Position: uint64(h.Position), Kind: h.Kind, Name: c.nameOf(h.Owner),
		})
	}
	return list, tryAgainIfCompacted(err)
}

func (s *service) setRetention(ctx context.Context, request *edriv1.SetRetentionRequest) (*edriv1.RetentionResponse, error) {
	change, err := retentionChange(request)
	if err != nil {
		return nil, err
	}
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	if err := s.cfg.Node.SetRetention(ctx, change); err != nil {
		return nil, err
	}
	return s.retention() // this node has applied it
}

func retentionChange(request *edriv1.SetRetentionRequest) (consensus.RetentionChange, error) {
	change := consensus.RetentionChange{Bytes: request.Bytes, Events: request.Events}
	if request.Age != nil {
		if *request.Age < 0 {
			return change, event.Errorf(event.CodeInvalid, "age %d: is negative", *request.Age)
		}
		change.Age = new(time.Duration(*request.Age))
	}
	if change == (consensus.RetentionChange{}) {
		return change, event.Errorf(event.CodeInvalid, "nothing to set: give age, bytes or events")
	}
	return change, change.Check()
}

func (s *service) setRetentionRule(ctx context.Context, request *edriv1.SetRetentionRuleRequest) (*edriv1.RetentionResponse, error) {
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	rule := core.Rule{StreamPrefix: request.StreamPrefix, TypePrefix: request.TypePrefix, Age: time.Duration(request.Age)}
	if err := s.cfg.Node.SetRule(ctx, rule); err != nil {
		return nil, err
	}
	return s.retention()
}

func (s *service) retention() (*edriv1.RetentionResponse, error) {
	v := s.cfg.Node.View()
	defer v.Close()
	r, err := v.Retention()
	if err != nil {
		return nil, err
	}
	window, set, err := v.Setting(core.SettingWindow)
	if err != nil {
		return nil, err
	}
	switch {
	case v.Feature < feature.Unsearched:
		window = 0
	case !set:
		window = core.DefaultWindow
	}
	rules, err := v.Rules()
	if err != nil {
		return nil, err
	}
	response := &edriv1.RetentionResponse{
		Age: int64(r.Age), Bytes: r.Bytes, Events: r.Events,
		FirstPosition: uint64(v.Mark.First), LastPosition: uint64(v.Mark.Last), Window: window,
	}
	for _, r := range rules {
		response.Rules = append(response.Rules, &edriv1.RetentionRule{
			StreamPrefix: r.StreamPrefix, TypePrefix: r.TypePrefix, Age: int64(r.Age), Through: uint64(r.Through),
		})
	}
	return response, nil
}

func (s *service) erase(ctx context.Context, _ *edriv1.EraseRequest) (*edriv1.EraseResponse, error) {
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	position, err := s.cfg.Node.Erase(ctx)
	if err != nil {
		return nil, err
	}
	return &edriv1.EraseResponse{Position: uint64(position)}, nil
}

func (s *service) purgeStream(ctx context.Context, request *edriv1.PurgeStreamRequest) (*edriv1.PurgeStreamResponse, error) {
	ctx, cancel := s.untilStop(ctx)
	defer cancel()
	if err := s.cfg.Node.PurgeStream(ctx, request.Stream, event.Revision(request.Before)); err != nil {
		return nil, err
	}
	return &edriv1.PurgeStreamResponse{}, nil
}
