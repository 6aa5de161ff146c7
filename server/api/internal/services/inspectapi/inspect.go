package inspectapi

import (
	"cmp"
	"context"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/internal/format/run/runwire"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
	"github.com/edri-io/edri/server/api/internal/services/accessapi"
	"github.com/edri-io/edri/workflows/engine"
)

func registerInspect(t *rpc.Table) {
	rpc.Unary(t, rpcnames.InspectWhoAmIProcedure, rpc.Decoded(whoAmI), auth.Need{Why: "callers learn only their own rights"}.Unaudited(auth.OnlyReads))
	rpc.UnaryAtLeader(t, rpcnames.InspectRatesProcedure, rpc.Decoded(rates), auth.Part(core.Read, core.PartStatus).Unaudited(auth.OnlyReads))
	rpc.Unary(t, rpcnames.InspectCountRunsProcedure, rpc.Decoded(countRuns), auth.Filtered.Unaudited(auth.OnlyReads))
}

func whoAmI(ctx context.Context, s *backend.Service, _ *edriv1.WhoAmIRequest) (*edriv1.Identity, error) {
	c := auth.CallerOf(ctx)
	identity := &edriv1.Identity{Principal: cmp.Or(c.Principal, auth.Anonymous), Everything: true}
	if c.Rights == nil {
		return identity, nil
	}
	if err := c.AwaitFirstRole(ctx); err != nil {
		return nil, err
	}
	grants, _ := c.Rights.GrantsOf(c.Principal)
	identity.Person = c.Person()
	identity.Everything = grants.Everything()
	if rights, ok := grants.(*access.Rights); ok {
		for _, role := range rights.Roles() {
			identity.Roles = append(identity.Roles, role.Name)
			if !identity.Everything {
				identity.Grants = append(identity.Grants, accessapi.RoleMessage(role).Grants...)
			}
		}
	}
	return identity, nil
}

func rates(_ context.Context, s *backend.Service, _ *edriv1.RatesRequest) (*edriv1.RatesResponse, error) {
	if s.Config.Rates == nil {
		return &edriv1.RatesResponse{}, nil
	}
	return &edriv1.RatesResponse{Samples: s.Config.Rates()}, nil
}

func countRuns(ctx context.Context, s *backend.Service, m *edriv1.CountRunsRequest) (*edriv1.CountRunsResponse, error) {
	if s.Config.Workflows == nil {
		return &edriv1.CountRunsResponse{Complete: true}, nil
	}
	counts, complete, err := runCounts(ctx, s, m.Filter)
	if err != nil {
		return nil, err
	}
	response := &edriv1.CountRunsResponse{Complete: complete}
	for _, n := range counts {
		if auth.CallerOf(ctx).May(core.Read, core.Workflows, n.Type) {
			response.Counts = append(response.Counts, &edriv1.RunCount{Type: n.Type, Status: runwire.StatusMessage(n.Status), Paused: n.Paused, Runs: n.Runs})
		}
	}
	return response, nil
}

func runCounts(ctx context.Context, s *backend.Service, filter string) (counts []engine.RunCount, complete bool, err error) {
	if filter == "" {
		counts, complete = s.Config.Workflows.Counts()
		return counts, complete, nil
	}
	if err := s.Await(ctx, backend.Freshness{}); err != nil {
		return nil, false, err
	}
	v := s.Config.Node.View()
	defer v.Close()
	return engine.CountMatching(v, time.Unix(0, s.Config.Node.Now()), auth.CallerOf(ctx).Hides(core.Read, core.Workflows), filter)
}
