package api

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/edriv1/edriv1connect"
	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
)

func addFailover(t *table) {
	unary(t, edriv1connect.FailoverAwaitLossProcedure, decoded((*service).awaitLoss), need{why: "every client must find the nodes that work"}.unaudited(onlyReads))
}

const (
	maxLossWait = 5 * time.Minute
	// askLeaderAgain is the pause of a follower whose leader has not answered the question.
	askLeaderAgain = time.Second
)

// memberHeader has the server id of a node that makes a call itself, such as the host of a worker.
const memberHeader = "Edri-Member"

// lossWatcher is a Node that knows which members are lost; see consensus.Node.LostMembers.
type lossWatcher interface {
	LostMembers() (serverIDs []string, outdated <-chan struct{})
}

var _ lossWatcher = (*consensus.Node)(nil)

// awaitLoss waits until the leader has lost a member. Only the leader hears all members, so a follower
// passes the question on. If the member is the leader, the follower waits for the next leader.
func (s *service) awaitLoss(ctx context.Context, r *edriv1.AwaitLossRequest) (*edriv1.AwaitLossResponse, error) {
	wait, self := time.Duration(r.Wait), s.cfg.Node.ServerID()
	if wait < 0 || wait > maxLossWait {
		return nil, event.Errorf(event.CodeInvalid, "wait %v: must be between 0 and %v", wait, maxLossWait)
	}
	if r.ServerId == self {
		return nil, event.Errorf(event.CodeInvalid, "this node is %s, and cannot report its own loss; ask another node", self)
	}
	var header http.Header
	if info, ok := connect.CallInfoForHandlerContext(ctx); ok {
		header = info.RequestHeader()
	}
	ctx, release := s.untilStop(ctx)
	defer release()
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for {
		lost, outdated := s.cfg.Node.(lossWatcher).LostMembers()
		leader, url := s.cfg.Node.Leader()
		if leader == self && len(lost) > 0 && (r.ServerId == "" || slices.Contains(lost, r.ServerId)) {
			return &edriv1.AwaitLossResponse{Lost: lost, LeaderUrl: url}, nil
		}
		var again <-chan time.Time
		if leader != "" && leader != self && leader != r.ServerId {
			if header.Get(proxiedHeader) != "" {
				return nil, event.Errorf(event.CodeNotLeader, "this node does not lead")
			}
			if answer := s.askLeaderForLoss(ctx, header, r, outdated); answer != nil {
				return answer, nil
			}
			again = time.After(askLeaderAgain)
		}
		select {
		case <-outdated:
		case <-again:
		case <-waiting.Done():
			return &edriv1.AwaitLossResponse{}, s.whyEnded(ctx.Err())
		}
		deadline, _ := waiting.Deadline()
		r.Wait = int64(max(0, time.Until(deadline)))
	}
}

// untilSenderIsLost returns a context that ends if a stream has come from a member that this leader loses.
// Otherwise the leader would give work to that stream until its pings time out.
func (s *service) untilSenderIsLost(ctx context.Context, header http.Header) (_ context.Context, release func()) {
	node, watches := s.cfg.Node.(lossWatcher)
	sender := cmp.Or(header.Get(proxiedHeader), header.Get(memberHeader))
	if !watches || sender == "" || !isFromMember(ctx) {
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

// askLeaderForLoss returns the leader's answer, or nil if none came before outdated was closed.
func (s *service) askLeaderForLoss(ctx context.Context, header http.Header, r *edriv1.AwaitLossRequest, outdated <-chan struct{}) *edriv1.AwaitLossResponse {
	url, err := s.leaderElsewhere(header)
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
	s.passedOn(ctx, request.Header())
	response, err := edriv1connect.NewFailoverClient(s.leader, url, leaderOptions).AwaitLoss(ctx, request)
	if err != nil {
		return nil
	}
	return response.Msg
}
