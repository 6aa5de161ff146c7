package server

import (
	"context"
	"path/filepath"
	"slices"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/login"
)

// loginKeys is the file in the data directory that keeps the issuer's keys.
const loginKeys = "oidc-keys.json"

// openLogin returns the issuer of the configuration, nil for none.
func (s *Server) openLogin() *login.Issuer {
	l := s.cfg.Login
	if l.Issuer == "" {
		return nil
	}
	var secret func() (string, error)
	if l.Secret != "" {
		secret = s.cfg.SecretsDir().Reader(l.Secret)
	}
	return login.Open(login.Config{
		Issuer: l.Issuer, Audience: l.Audience, Claim: l.Claim, File: filepath.Join(s.cfg.DataDir, loginKeys),
		GroupsClaim: l.GroupsClaim, Scopes: l.Scopes,
		Now: func() time.Time { return time.Unix(0, s.node.Now()) }, Secret: secret, Logger: s.logger,
	})
}

// recordWithin is how long the first request with a new OpenID token waits for the commit of its login.
const recordWithin = 2 * time.Second

// PersonOf returns what a valid OpenID token says about its holder.
func (r *rights) PersonOf(token string) (p access.Person, ok bool) {
	if r.login == nil || !login.IsToken(token) {
		return p, false
	}
	name, profile, ok := r.login.Profile(token)
	return access.Person{Principal: access.PersonPrefix + name, Name: profile.DisplayName, Groups: profile.Groups, Issued: profile.Issued}, ok
}

// RecordLogin tells the cluster about an OpenID token at its first use. It fails only if the caller would
// otherwise be served with the wrong groups.
func (r *rights) RecordLogin(ctx context.Context, token string) *event.Error {
	p, ok := r.PersonOf(token)
	if !ok || !r.IsNewLogin(p) || r.isCutOff() {
		return nil // a node that is cut off serves nobody by their roles
	}
	ctx, cancel := context.WithTimeout(consensus.AskedBy(ctx, p.Principal), recordWithin)
	defer cancel()
	err := access.RecordLogin(ctx, r.auditor.Node, p)
	if err == nil {
		return nil
	}
	if known, _ := r.Person(p.Principal); !slices.Equal(known.Groups, p.Groups) {
		return event.Errorf(event.CodeUnavailable, "this node cannot record the token's groups now: %v", err)
	}
	r.auditor.Logger.Warn("an action may be missing from the audit stream", "principal", p.Principal, "type", access.TypeLogin, "reason", err)
	return nil
}
