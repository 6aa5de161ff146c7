package backend

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/auth"
)

const (
	MaxLossWait = 5 * time.Minute
	// AskLeaderAgain is the pause of a follower whose leader has not answered the question.
	AskLeaderAgain = time.Second
)

// memberHeader has the server id of a node that makes a call itself, such as the host of a worker.
const memberHeader = "Edri-Member"

// LossWatcher is a Node that knows which members are lost; see consensus.Node.LostMembers.
type LossWatcher interface {
	LostMembers() (serverIDs []string, outdated <-chan struct{})
}

var _ LossWatcher = (*consensus.Node)(nil)

// UntilSenderIsLost returns a context that ends if a stream has come from a member that this leader loses.
// Otherwise the leader would give work to that stream until its pings time out.
func (s *Service) UntilSenderIsLost(ctx context.Context, header http.Header) (_ context.Context, release func()) {
	node, watches := s.Config.Node.(LossWatcher)
	sender := cmp.Or(header.Get(ProxiedHeader), header.Get(memberHeader))
	if !watches || sender == "" || !auth.IsFromMember(ctx) {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	_, outdated := node.LostMembers() // a member that has just sent something is not lost
	done := make(chan struct{})
	go func() {
		defer close(done)
		for lost := []string(nil); !slices.Contains(lost, sender); lost, outdated = node.LostMembers() {
			select {
			case <-outdated:
			case <-ctx.Done():
				return
			}
		}
		cancel()
	}()
	return ctx, func() { cancel(); <-done }
}

// AskLeaderForLoss returns the leader's answer, or nil if none came before outdated was closed.
func (s *Service) AskLeaderForLoss(ctx context.Context, header http.Header, r *edriv1.AwaitLossRequest, outdated <-chan struct{}) *edriv1.AwaitLossResponse {
	url, err := s.LeaderElsewhere(header)
	if err != nil || url == "" {
		return nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-outdated:
			cancel()
		case <-ctx.Done():
		}
	}()
	request := connect.NewRequest(r)
	s.PassedOn(ctx, request.Header())
	leader := connect.NewClient[edriv1.AwaitLossRequest, edriv1.AwaitLossResponse](s.Members, url+rpcnames.FailoverAwaitLossProcedure, LeaderOptions)
	response, err := leader.CallUnary(ctx, request)
	if err != nil {
		return nil
	}
	return response.Msg
}
