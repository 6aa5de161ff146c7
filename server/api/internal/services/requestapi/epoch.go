package requestapi

import (
	"context"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
)

// epochAt returns the epoch in which the event at a position was appended, or will be. restored is false
// if that is the cluster's first epoch.
func epochAt(s *backend.Service, p event.Position) (epoch event.Epoch, restored bool, _ error) {
	v := s.Config.Node.View()
	defer v.Close()
	lineage, err := v.Lineage()
	epoch = lineage.At(p)
	return epoch, epoch != lineage.Cluster(), err
}

// checkRequestEpoch refuses the id of a request that this cluster has lost, or never had. See
// edri.v1.AttachRequest for the epoch.
func checkRequestEpoch(ctx context.Context, s *backend.Service, p event.Position, given []byte) error {
	if len(given) == 0 {
		return checkBarePosition(ctx, s, p)
	}
	if len(given) != len(event.Epoch{}) {
		return event.Errorf(event.CodeInvalid, "epoch of %d bytes: it has %d", len(given), len(event.Epoch{}))
	}
	epoch, restored, err := epochAt(s, p)
	if want := event.Epoch(given); err != nil || want == epoch || want.IsZero() && !restored {
		return err
	}
	return event.Errorf(event.CodeEpochChanged,
		"request %d is not in this cluster's history: the cluster was restored or replaced, and that position is now of epoch %s; the request may have had its effect", p, epoch)
}

// checkBarePosition refuses a position that may have named another request before a restore. Only the
// sender of today's request may use it: released clients know no epochs.
func checkBarePosition(ctx context.Context, s *backend.Service, p event.Position) error {
	_, restored, err := epochAt(s, p)
	if err != nil || !restored {
		return err
	}
	if err := mayLearn(ctx, s, p, false); err != nil {
		return err
	}
	v := s.Config.Node.View()
	defer v.Close()
	q, found, err := router.RequestOf(v, p)
	if err != nil || !found {
		return err
	}
	if principal := auth.CallerOf(ctx).Principal; q.Sender == "" || q.Sender == principal {
		if _, warned := s.AttachedBare.LoadOrStore(principal, true); !warned {
			s.Config.Logger.Warn("a caller attaches to a request without its epoch; if the position is from before the restore, "+
				"the caller gets the response to another request", "principal", principal, "request", p)
		}
		return nil
	}
	return event.Errorf(event.CodeEpochChanged,
		"request %d is another sender's, and the position may be from before the cluster's restore; give the request's epoch too", p)
}
