package server

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"strings"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/api"
	"github.com/edri-io/edri/server/config"
	"github.com/edri-io/edri/server/login"
)

const (
	// servesAlone is how long a node without a leader serves by the rights that it knows.
	servesAlone = 10 * time.Second
	// learnEvery is how often a node that has just started tries to catch up, and learnWithin how long.
	learnEvery  = 100 * time.Millisecond
	learnWithin = 2 * time.Second
)

var errOpen = fmt.Errorf("%w: insecure: this cluster lets callers without credentials do everything; "+
	"take that right away with 'edri roles unbind anonymous admin' before nodes start without insecure", config.ErrConfig)

// rights answers the API's questions about callers.
//
// A node that starts, or that was cut off, may have missed changes of the rights. It serves callers
// again when it has caught up with a leader. A cluster that is open to everybody has no rights to
// protect, so its nodes need no leader. But an empty state looks open too, and so do the early
// states of a cluster that was closed later.
type rights struct {
	*access.Access
	node    replica
	login   *login.Issuer  // may be nil
	auditor access.Auditor // needed if login is set
	exposed bool           // other machines reach the API, and the setting insecure is off
	doubts  bool           // the state at the start does not prove that the cluster is open

	heard   atomic.Pointer[time.Time] // when the node last knew a leader; see watchReady
	learned atomic.Bool               // the node has caught up once
	current atomic.Bool               // it has caught up, and was not cut off since
}

// replica is the part of consensus.Node that rights use.
type replica interface {
	Now() int64
	Epoch() event.Epoch
	Applied() <-chan struct{}
	AwaitCluster(ctx context.Context) error
	Await(ctx context.Context, linearizable bool, min event.Position) error
}

var _ api.Rights = (*rights)(nil)

func newRights(a *access.Access, node replica, issuer *login.Issuer, exposed bool) *rights {
	r := &rights{Access: a, node: node, login: issuer, exposed: exposed, doubts: exposed || node.Epoch().IsZero()}
	now := time.Now()
	r.heard.Store(&now)
	return r
}

// HolderOf implements api.Rights.
func (r *rights) HolderOf(token string) (principal string, ok bool) {
	if r.login != nil && login.IsToken(token) {
		name, ok := r.login.Holder(token)
		return access.PersonPrefix + name, ok
	}
	t, ok := r.Token(token, time.Unix(0, r.node.Now()))
	return t.Principal(), ok
}

// GrantsOf implements api.Rights. Nodes have the role of workers, since they run some.
func (r *rights) GrantsOf(principal string) (consensus.Grants, uint64) {
	if strings.HasPrefix(principal, "node/") {
		return r.OfRole(access.Worker)
	}
	return r.Of(principal)
}

// FormerRights is access.Access.FormerRights. The role of a node never changes.
func (r *rights) FormerRights(principal string, after event.Position) iter.Seq2[event.Position, *access.Rights] {
	if strings.HasPrefix(principal, "node/") {
		after = math.MaxUint64
	}
	return r.Access.FormerRights(principal, after)
}

// Outdated implements api.Rights.
func (r *rights) Outdated() bool { return !r.isOpen() && r.isCutOff() }

// isOpen reports whether callers without credentials may do everything.
func (r *rights) isOpen() bool {
	anyone, _ := r.Of(access.Anonymous)
	return anyone.Everything()
}

func (r *rights) isCutOff() bool { return time.Since(*r.heard.Load()) > servesAlone }

// hear notes that the node knows a leader.
func (r *rights) hear() {
	if r.isCutOff() {
		r.current.Store(false)
	}
	now := time.Now()
	r.heard.Store(&now)
}

// Behind reports whether the node must catch up before it serves a caller.
func (r *rights) Behind() bool {
	return !r.current.Load() && (!r.isOpen() || r.doubts && !r.learned.Load())
}

// AwaitCluster returns when the node has a state.
func (r *rights) AwaitCluster(ctx context.Context) error { return r.node.AwaitCluster(ctx) }

// CatchUp returns when the node knows all changes of the rights that were acknowledged before the call.
// It fails for a token that the node cannot judge.
func (r *rights) CatchUp(ctx context.Context, token string) error {
	if r.login != nil && login.IsToken(token) && !r.login.HasKeys() {
		return event.Errorf(event.CodeUnavailable, "it has not got the keys of the OpenID issuer yet; its log has the reason")
	}
	if err := r.node.Await(ctx, true, 0); err != nil {
		return err
	}
	if r.exposed && !r.learned.Load() && r.isOpen() {
		return errOpen
	}
	r.hear()
	r.learned.Store(true)
	r.current.Store(true)
	return nil
}

// learn catches up after the start. It returns errOpen if the node must not run: it is exposed,
// and its cluster is open to everybody. If there is no leader to ask, the node's own state decides that.
func (r *rights) learn(ctx context.Context) error {
	for {
		applied := r.node.Applied()
		try, cancel := context.WithTimeout(ctx, learnWithin)
		err := r.CatchUp(try, "")
		cancel()
		switch {
		case err == nil, errors.Is(err, errOpen):
			return err
		case r.exposed && r.isOpen() && r.isCutOff() && !r.node.Epoch().IsZero():
			return errOpen
		}
		select {
		case <-applied:
		case <-time.After(learnEvery):
		case <-ctx.Done():
			return nil
		}
	}
}
