package requestapi

import (
	"context"
	"strings"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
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
	if event.Epoch(given).IsZero() {
		return errAmbiguous(p)
	}
	return event.Errorf(event.CodeEpochChanged,
		"request %d is not in this cluster's history: the cluster was restored or replaced, and that position is now of epoch %s; the request may have had its effect", p, epoch)
}

// checkBarePosition refuses a position that may have named another request before a restore. Only the Go client may
// use it, for a request of its own principal. Gateways and links do so with positions that they have just learned.
func checkBarePosition(ctx context.Context, s *backend.Service, p event.Position) error {
	_, restored, err := epochAt(s, p)
	if err != nil || !restored {
		return err
	}
	if !isGoClient(ctx) {
		return errAmbiguous(p)
	}
	if err := mayLearn(ctx, s, p, false); err != nil {
		return err
	}
	v := s.Config.Node.View()
	defer v.Close()
	q, found, err := router.RequestOf(v, p)
	if err != nil || !found || q.Sender == "" || q.Sender == auth.CallerOf(ctx).Principal {
		return err
	}
	return errAmbiguous(p)
}

// isGoClient recognizes the Go client by what it has sent since 0.7.0: binary messages, and a limit for the answer.
func isGoClient(ctx context.Context) bool {
	call, ok := connect.CallInfoForHandlerContext(ctx)
	return ok && call.RequestHeader().Get(wire.AnswerLimitHeader) != "" && !strings.Contains(call.RequestHeader().Get("Content-Type"), "json")
}

func errAmbiguous(p event.Position) error {
	return event.Errorf(event.CodeEpochChanged, "the cluster was restored, so position %d may be that of a lost request, which may have had its effect; "+
		"attach with the position and the epoch that you got when you sent the request", p)
}
