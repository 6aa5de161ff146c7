package accessapi

import (
	"context"

	"github.com/edri-io/edri/access"
	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/internal/backend"
	"github.com/edri-io/edri/api/internal/rpc"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

func registerPeople(t *rpc.Table) {
	changeAccess(t, rpcnames.PeopleLockProcedure, "edri.role.locked", func(ctx context.Context, s *backend.Service, m *edriv1.LockPersonRequest) error {
		if err := checkPeople(ctx, s); err != nil {
			return err
		}
		return access.SetLocked(ctx, s.Config.Node, m.Principal, !m.Unlock)
	})
}

// checkPeople refuses groups and locks while a node of an older version would ignore them.
func checkPeople(ctx context.Context, s *backend.Service) error {
	if err := s.AwaitFresh(ctx, edriv1.Consistency_CONSISTENCY_LINEARIZABLE, 0); err != nil {
		return err
	}
	v := s.Config.Node.View()
	defer v.Close()
	return access.CheckPeople(v)
}
