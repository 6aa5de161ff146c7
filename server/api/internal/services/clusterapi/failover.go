package clusterapi

import (
	"context"
	"net/http"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/auth"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/rpc"
)

func registerFailover(t *rpc.Table) {
	rpc.Unary(t, rpcnames.FailoverAwaitLossProcedure, rpc.Decoded(awaitLoss), auth.Need{Why: "every client must find the nodes that work"}.Unaudited(auth.OnlyReads))
}

// awaitLoss waits until the leader has lost a member. Only the leader hears all members, so a follower
// passes the question on. If the member is the leader, the follower waits for the next leader.
func awaitLoss(ctx context.Context, s *backend.Service, r *edriv1.AwaitLossRequest) (*edriv1.AwaitLossResponse, error) {
	wait, self := time.Duration(r.Wait), s.Config.Node.ServerID()
	if wait < 0 || wait > backend.MaxLossWait {
		return nil, event.Errorf(event.CodeInvalid, "wait %v: must be between 0 and %v", wait, backend.MaxLossWait)
	}
	if r.ServerId == self {
		return nil, event.Errorf(event.CodeInvalid, "this node is %s, and cannot report its own loss; ask another node", self)
	}
	var header http.Header
	if info, ok := connect.CallInfoForHandlerContext(ctx); ok {
		header = info.RequestHeader()
	}
	ctx, release := s.UntilStop(ctx)
	defer release()
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for {
		lost, outdated := s.Config.Node.(backend.LossWatcher).LostMembers()
		leader, url := s.Config.Node.Leader()
		if leader == self && len(lost) > 0 && (r.ServerId == "" || slices.Contains(lost, r.ServerId)) {
			return &edriv1.AwaitLossResponse{Lost: lost, LeaderUrl: url}, nil
		}
		var again <-chan time.Time
		if leader != "" && leader != self && leader != r.ServerId {
			if header.Get(backend.ProxiedHeader) != "" {
				return nil, event.Errorf(event.CodeNotLeader, "this node does not lead")
			}
			if answer := s.AskLeaderForLoss(ctx, header, r, outdated); answer != nil {
				return answer, nil
			}
			again = time.After(backend.AskLeaderAgain)
		}
		select {
		case <-outdated:
		case <-again:
		case <-waiting.Done():
			return &edriv1.AwaitLossResponse{}, s.WhyEnded(ctx.Err())
		}
		deadline, _ := waiting.Deadline()
		r.Wait = int64(max(0, time.Until(deadline)))
	}
}
