package accessapi

import (
	"context"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

func registerPeople(t *rpc.Table) {
	changeAccess(t, rpcnames.PeopleLockProcedure, "edri.role.locked", func(ctx context.Context, s *backend.Service, m *edriv1.LockPersonRequest) error {
		return access.SetLocked(ctx, s.Config.Node, m.Principal, !m.Unlock)
	})
}
