package eventapi

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/registry"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	schema "github.com/edri-io/edri/schema/check"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

// maxPlans is how often a file is compared with types that others change meanwhile.
const maxPlans = 10

func registerTypes(t *rpc.Table) {
	rpc.Unary(t, rpcnames.TypesApplyProcedure, rpc.Decoded(applyTypes), auth.ChangesInHandler.Unaudited(auth.InOwnStream)) // for each difference
	rpc.Unary(t, rpcnames.TypesListProcedure, rpc.Decoded(listTypes), auth.Filtered.Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.TypesGetProcedure, rpc.Decoded(getType), auth.On(core.Read, core.EventTypes, (*edriv1.GetTypeRequest).GetName).Unaudited(auth.OnlyReads))
}

func applyTypes(ctx context.Context, s *backend.Service, request *edriv1.ApplyTypesRequest) (*edriv1.ApplyTypesResponse, error) {
	file, err := schema.Parse(request.Name, request.File)
	if err != nil {
		return nil, err
	}
	ctx, cancel := s.UntilStop(ctx)
	defer cancel()
	for range maxPlans {
		var plan *registry.Plan
		if plan, err = planTypes(ctx, s, file); err != nil {
			return nil, err
		}
		response := &edriv1.ApplyTypesResponse{}
		for _, d := range plan.Differences {
			response.Differences = append(response.Differences, &edriv1.TypeDifference{Name: d.Name, Is: d.Is, Breaks: d.Breaks})
		}
		switch {
		case request.DryRun || len(plan.Differences) == 0:
			return response, nil
		case plan.Breaks() && request.BreakReason == "":
			return nil, refusedBreak(plan)
		}
		plan.Reason = request.BreakReason
		if err = registry.Apply(ctx, s.Config.Node, plan.Change); event.CodeOf(err) != event.CodeCheckFailed {
			return response, err
		}
	}
	return nil, err
}

func refusedBreak(p *registry.Plan) *event.Error {
	for _, d := range p.Differences {
		if len(d.Breaks) > 0 {
			return event.Errorf(event.CodeCheckFailed, "%s: %s; this may break programs, so give a reason or make only changes that accept more", d.Name, d.Breaks[0])
		}
	}
	return nil
}

// planTypes compares a file with all that was acknowledged, and checks the rights to its changes.
func planTypes(ctx context.Context, s *backend.Service, file *schema.File) (*registry.Plan, error) {
	if err := s.Await(ctx, backend.Freshness{Linearizable: true}); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	c := auth.CallerOf(ctx)
	for _, t := range file.Types {
		// A plan tells whether a type exists, and in which set.
		if !c.May(core.Read, core.EventTypes, t.Name()) {
			if err := c.Needs(core.Right{Verb: core.Define, Object: core.EventTypes, Name: t.Name()}); err != nil {
				return nil, err
			}
		}
	}
	plan, err := registry.NewPlanFor(ctx, v, file, c.Hides(core.Read, core.Streams))
	if err != nil {
		return nil, err
	}
	rights := make([]core.Right, len(plan.Differences))
	for i, d := range plan.Differences {
		rights[i] = core.Right{Verb: core.Define, Object: core.EventTypes, Name: d.Name}
		if d.Is == "gone" || d.Is == "open" { // the file does not name it
			rights[i].Of = "all that set " + file.Set + " has now"
		}
	}
	return plan, c.StillNeeds(rights...)
}

func listTypes(ctx context.Context, s *backend.Service, request *edriv1.ListTypesRequest) (*edriv1.ListTypesResponse, error) {
	if err := s.AwaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	types, err := registry.Types(v)
	if err != nil {
		return nil, err
	}
	sets, err := registry.Sets(v)
	if err != nil {
		return nil, err
	}
	response := &edriv1.ListTypesResponse{}
	hides := auth.CallerOf(ctx).Hides(core.Read, core.EventTypes)
	shown := map[string]bool{} // sets with a type that the caller may read
	for i := range types {
		if hides == nil || !hides(types[i].Name) {
			shown[types[i].Set] = true
			if types[i].Name > request.After {
				response.Types = append(response.Types, typeMessage(&types[i]))
			}
		}
	}
	for _, set := range sets {
		m := &edriv1.TypeSet{Name: set.Name}
		for _, prefix := range set.Closed {
			if hides == nil || !hides(prefix+"*") {
				m.Closed = append(m.Closed, prefix)
			}
		}
		if hides == nil || len(m.Closed) > 0 || shown[set.Name] {
			response.Sets = append(response.Sets, m)
		}
	}
	return response, nil
}

func getType(ctx context.Context, s *backend.Service, request *edriv1.GetTypeRequest) (*edriv1.EventType, error) {
	if err := s.AwaitFresh(ctx, request.Consistency, 0); err != nil {
		return nil, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	t, err := registry.TypeAt(v, request.Name, event.Position(request.Position))
	if err != nil {
		return nil, err
	}
	return typeMessage(&t), nil
}

func typeMessage(t *registry.Type) *edriv1.EventType {
	return &edriv1.EventType{Name: t.Name, Set: t.Set, Number: t.Number, Definition: string(t.Encoded)}
}
