package auth

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
)

// A node's rights are as new as the entries that it has applied, and clients take a refusal as
// final. So a node catches up with the leader before it refuses a caller, and before it first
// serves one. If it cannot, it answers unavailable.
const (
	catchUpWithin = 2 * time.Second
	// clusterWithin is how long a tail waits for the first leader of a new cluster.
	clusterWithin = 5 * time.Second
)

// replicated are Rights that may lag behind the cluster's.
type replicated interface {
	// Behind reports whether the node must catch up before it serves a caller.
	Behind() bool
	// AwaitCluster returns when the node has a state, or at once if it must fetch one.
	AwaitCluster(ctx context.Context) error
	// CatchUp returns when the node knows all changes of rights that were acknowledged before the
	// call, and can judge tokens of this kind. The token may be empty.
	CatchUp(ctx context.Context, token string) error
}

// admit identifies the caller of a request, and refuses one who may do nothing.
func admit(rights Rights, r *http.Request) (Caller, *event.Error) {
	replica, lags := rights.(replicated)
	if !lags {
		return judge(rights, r)
	}
	behind := replica.Behind() // first: the node may catch up meanwhile
	c, err := judge(rights, r)
	if err == nil && (!behind || c.servedWhileBehind(r)) {
		return c, err
	}
	if isTail(r) { // it may begin before the cluster does
		ctx, cancel := context.WithTimeout(r.Context(), clusterWithin)
		_ = replica.AwaitCluster(ctx) // catchUp gives the reason
		cancel()
	}
	if err := catchUp(r.Context(), replica, bearerToken(r)); err != nil {
		return c, err
	}
	return judge(rights, r)
}

// judge is admit by the rights that this node knows now.
func judge(rights Rights, r *http.Request) (Caller, *event.Error) {
	c, err := identify(rights, r)
	c.path = r.URL.Path
	if err != nil || isHealth(r) {
		return c, err
	}
	if people, ok := rights.(singleSignOn); ok {
		if err := people.RecordLogin(r.Context(), c.Token); err != nil {
			return c, err
		}
	}
	return c, c.mayCall()
}

// servedWhileBehind reports whether a node that is behind serves a request
// nevertheless: operators must see why it is not ready. An empty state lets anonymous do
// everything, so over TLS the caller needs a credential.
func (c Caller) servedWhileBehind(r *http.Request) bool {
	aboutNode := r.URL.Path == rpcnames.ClusterStatusProcedure || r.URL.Path == "/metrics"
	return c.Principal == Local || isHealth(r) || aboutNode && (c.Principal != Anonymous || r.TLS == nil)
}

// isTail reports whether a request follows the history.
func isTail(r *http.Request) bool {
	follow, _ := strconv.ParseBool(r.URL.Query().Get("follow")) // getEvents refuses other words
	return follow || r.URL.Path == rpcnames.EventsTailProcedure || r.URL.Path == rpcnames.KeysWatchProcedure
}

func catchUp(ctx context.Context, replica replicated, token string) *event.Error {
	ctx, cancel := context.WithTimeout(ctx, catchUpWithin)
	defer cancel()
	if err := replica.CatchUp(ctx, token); err != nil {
		return event.Errorf(event.CodeUnavailable, "this node cannot check rights now: %s", event.AsError(err).Message)
	}
	return nil
}

// NeedsFresh is StillNeeds at the start of a call: a right that the caller lacks may have been
// granted through another node a moment ago.
func (c Caller) NeedsFresh(ctx context.Context, rights ...core.Right) error {
	return c.CheckFresh(ctx, func() error { return c.StillNeeds(rights...) })
}

// CheckFresh returns the result of a check of the caller's rights. After a denial, it catches up and checks again.
func (c Caller) CheckFresh(ctx context.Context, check func() error) error {
	err := check()
	replica, lags := c.Rights.(replicated)
	if !lags || event.CodeOf(err) != event.CodeDenied {
		return err
	}
	if err := catchUp(ctx, replica, ""); err != nil {
		return err
	}
	return check()
}

// AwaitFirstRole catches up with the leader if the caller has no role, because its first role may be on its way.
func (c Caller) AwaitFirstRole(ctx context.Context) error {
	if replica, lags := c.Rights.(replicated); lags && nothing(c.Grants()) {
		if err := catchUp(ctx, replica, ""); err != nil {
			return err
		}
	}
	return nil
}
