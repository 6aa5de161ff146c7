package login

import (
	"context"
	"errors"
	"slices"
	"strings"

	"golang.org/x/oauth2"

	"github.com/edri-io/edri/event"
)

// LoginURL returns the issuer's page that asks a person, and then sends the browser to redirect with a
// code. This is the code flow with PKCE. The client's id is the audience.
func (i *Issuer) LoginURL(_ context.Context, redirect, state, verifier string) (string, error) {
	flow, err := i.flow(redirect)
	if err != nil {
		return "", err
	}
	return flow.AuthCodeURL(state, oauth2.S256ChallengeOption(verifier)), nil
}

// Exchange returns the ID token for a code. Holder checks it as it checks any token.
func (i *Issuer) Exchange(ctx context.Context, redirect, code, verifier string) (token string, err error) {
	flow, err := i.flow(redirect)
	if err != nil {
		return "", err
	}
	flow.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	if i.cfg.Secret != nil {
		flow.Endpoint.AuthStyle = oauth2.AuthStyleAutoDetect
		flow.ClientSecret, err = i.cfg.Secret()
	}
	var answer *oauth2.Token
	if err == nil {
		answer, err = flow.Exchange(context.WithValue(ctx, oauth2.HTTPClient, &i.web), code, oauth2.VerifierOption(verifier))
	}
	if err == nil {
		if token, _ = answer.Extra("id_token").(string); token != "" {
			return token, nil
		}
		err = errors.New("the issuer's answer has no id_token")
	}
	i.refused(err)
	return "", event.Errorf(event.CodeUnauthenticated, "the OpenID issuer gave no token for this login; the node's log has the reason")
}

func (i *Issuer) flow(redirect string) (*oauth2.Config, error) {
	if i.endpoint.Load() == nil {
		i.fetchSoon()
	}
	endpoint := i.endpoint.Load()
	switch {
	case endpoint == nil:
		return nil, event.Errorf(event.CodeUnauthenticated, "the OpenID issuer does not answer; the node's log has the reason")
	case !i.isSafe(endpoint.AuthURL) || !i.isSafe(endpoint.TokenURL):
		return nil, event.Errorf(event.CodeUnauthenticated, "the OpenID issuer names no https address for logins; log in with a token")
	}
	scopes := []string{"openid"}
	switch i.cfg.Claim {
	case "sub":
	case "email":
		scopes = append(scopes, "email")
	default:
		scopes = append(scopes, "profile")
	}
	for _, scope := range strings.Fields(strings.ReplaceAll(i.cfg.Scopes, ",", " ")) {
		if !slices.Contains(scopes, scope) {
			scopes = append(scopes, scope)
		}
	}
	return &oauth2.Config{ClientID: i.cfg.Audience, Endpoint: *endpoint, RedirectURL: redirect, Scopes: scopes}, nil
}

// isSafe reports whether an address of the issuer is encrypted, unless the issuer itself is not.
func (i *Issuer) isSafe(url string) bool {
	return strings.HasPrefix(url, "https://") || strings.HasPrefix(url, "http://") && strings.HasPrefix(i.cfg.Issuer, "http://")
}
