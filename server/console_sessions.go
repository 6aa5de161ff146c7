package server

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/server/console"
)

// sessionCheckWithin is how long a request of the console waits for its node to catch up with the leader.
const sessionCheckWithin = 2 * time.Second

// consoleSessions keeps the console's sessions in the replicated state.
//
// While the feature level is held below feature.ConsoleSessions, nothing can be stored. A session then has an empty
// secret, and ends when the level rises.
type consoleSessions struct {
	node   sessionNode
	rights *rights
}

// sessionNode is the part of consensus.Node that sessions use.
type sessionNode interface {
	access.Proposer
	View() *core.View
	Await(ctx context.Context, linearizable bool, min event.Position) error
}

var _ console.Sessions = consoleSessions{}

func (c consoleSessions) areStored() bool {
	v := c.node.View()
	defer v.Close()
	return v.Feature >= feature.ConsoleSessions
}

// Begin implements console.Sessions. It audits the login, unless the user has no role.
func (c consoleSessions) Begin(ctx context.Context, id [32]byte, principal string) (secret string, err error) {
	if c.areStored() {
		secret = rand.Text()
		if err := access.BeginSession(ctx, c.node, access.Session{ID: id, Principal: principal, Secret: secret}); err != nil {
			return "", err
		}
	}
	if granted, _ := c.rights.Of(principal); !granted.Nothing() {
		c.rights.auditor.Record(consensus.AskedBy(ctx, principal), principal, access.TypeLogin, []byte(`{"via":"console"}`))
	}
	return secret, nil
}

// Secret implements console.Sessions. The node first catches up, so that it knows of a login or a logout at another
// node. If it cannot, it goes by its own state only for as long as it does so for tokens.
func (c consoleSessions) Secret(ctx context.Context, id [32]byte) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, sessionCheckWithin)
	defer cancel()
	behind := c.node.Await(ctx, true, 0)
	secret, open := c.rights.SessionSecret(id)
	open = open || !c.areStored()
	switch {
	case behind != nil && (!open || c.rights.Behind() || c.rights.Outdated()):
		return "", event.Errorf(event.CodeUnavailable, "this node cannot check the session now: %s", event.AsError(behind).Message)
	case !open:
		return "", event.Errorf(event.CodeUnauthenticated, "the session has ended")
	}
	return secret, nil
}

// End implements console.Sessions.
func (c consoleSessions) End(ctx context.Context, id [32]byte) error {
	if !c.areStored() {
		if err := c.node.Await(ctx, true, 0); err != nil || !c.areStored() { // the level may have just risen
			return err
		}
	}
	return access.EndSession(ctx, c.node, id)
}
