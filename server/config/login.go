package config

import (
	"net/url"

	"github.com/edri-io/edri/internal/base/secrets"
)

// Login names an OpenID issuer whose tokens the node accepts; see package login.
type Login struct {
	Issuer   string // URL; empty: none
	Audience string
	Claim    string
	// Secret names the file in the secrets directory with the console's client secret; empty: none.
	Secret string
	// GroupsClaim names the claim with the caller's groups; empty: groups are ignored.
	GroupsClaim string
	// Scopes are additional scopes for logins to the console, separated by commas.
	Scopes string
}

// check finds settings of the issuer that do not go together.
func (l Login) check() *problem {
	if l.Issuer == "" {
		if l.Audience != "" {
			return wrong("oidc-audience", "goes with oidc-issuer")
		}
		if l.GroupsClaim != "" {
			return wrong("oidc-groups-claim", "goes with oidc-issuer")
		}
		return nil
	}
	if err := secrets.CheckName(l.Secret); l.Secret != "" && err != nil {
		return &problem{"oidc-secret", err}
	}
	u, err := url.Parse(l.Issuer)
	switch {
	case err != nil || u.Host == "" || u.RawQuery != "" || u.Fragment != "":
		return wrong("oidc-issuer", "%q is no URL such as https://login.example.org", l.Issuer)
	case u.Scheme != "https" && !(u.Scheme == "http" && IsLoopback(u.Host)):
		return wrong("oidc-issuer", "%s does not begin with https://: whoever changes the issuer's answers on their way could be anybody", l.Issuer)
	case l.Audience == "":
		return wrong("oidc-audience", "is needed beside oidc-issuer: else tokens for the issuer's other programs would be taken")
	}
	return nil
}
