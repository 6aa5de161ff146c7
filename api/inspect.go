package api

import (
	"cmp"
	"context"
	"time"

	"github.com/edri-io/edri/access"
	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows/engine"
	runwire "github.com/edri-io/edri/workflows/wire"
)

func addInspect(t *table) {
	unary(t, edriv1connect.InspectWhoAmIProcedure, decoded((*service).whoAmI), need{why: "callers learn only their own rights"}.unaudited(onlyReads))
	unaryAtLeader(t, edriv1connect.InspectRatesProcedure, decoded((*service).rates), part(core.Read, core.PartStatus).unaudited(onlyReads))
	unary(t, edriv1connect.InspectCountRunsProcedure, decoded((*service).countRuns), filtered.unaudited(onlyReads))
}

func (s *service) whoAmI(ctx context.Context, _ *edriv1.WhoAmIRequest) (*edriv1.Identity, error) {
	c := callerOf(ctx)
	identity := &edriv1.Identity{Principal: cmp.Or(c.principal, authAnonymous), Everything: true}
	if c.rights == nil {
		return identity, nil
	}
	if err := c.awaitFirstRole(ctx); err != nil {
		return nil, err
	}
	grants, _ := c.rights.GrantsOf(c.principal)
	identity.Person = c.person()
	identity.Everything = grants.Everything()
	if rights, ok := grants.(*access.Rights); ok {
		for _, role := range rights.Roles() {
			identity.Roles = append(identity.Roles, role.Name)
			if !identity.Everything {
				identity.Grants = append(identity.Grants, roleMessage(role).Grants...)
			}
		}
	}
	return identity, nil
}

func (s *service) rates(_ context.Context, _ *edriv1.RatesRequest) (*edriv1.RatesResponse, error) {
	if s.cfg.Rates == nil {
		return &edriv1.RatesResponse{}, nil
	}
	return &edriv1.RatesResponse{Samples: s.cfg.Rates()}, nil
}

func (s *service) countRuns(ctx context.Context, m *edriv1.CountRunsRequest) (*edriv1.CountRunsResponse, error) {
	if s.cfg.Workflows == nil {
		return &edriv1.CountRunsResponse{Complete: true}, nil
	}
	counts, complete, err := s.runCounts(ctx, m.Filter)
	if err != nil {
		return nil, err
	}
	response := &edriv1.CountRunsResponse{Complete: complete}
	for _, n := range counts {
		if callerOf(ctx).may(core.Read, core.Workflows, n.Type) {
			response.Counts = append(response.Counts, &edriv1.RunCount{Type: n.Type, Status: runwire.StatusMessage(n.Status), Paused: n.Paused, Runs: n.Runs})
		}
	}
	return response, nil
}

func (s *service) runCounts(ctx context.Context, filter string) (counts []engine.RunCount, complete bool, err error) {
	if filter == "" {
		counts, complete = s.cfg.Workflows.Counts()
		return counts, complete, nil
	}
	if err := s.await(ctx, freshness{}); err != nil {
		return nil, false, err
	}
	v := s.cfg.Node.View()
	defer v.Close()
	return engine.CountMatching(v, time.Unix(0, s.cfg.Node.Now()), callerOf(ctx).hides(core.Read, core.Workflows), filter)
}
