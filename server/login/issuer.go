package login

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
	"golang.org/x/oauth2"

	"github.com/edri-io/edri/event"
)

// Config is an issuer whose tokens are taken.
type Config struct {
	Issuer   string // URL, as tokens name it
	Audience string // that tokens must be for
	// Claim of a token that has its holder's name. If it is "email", the issuer must not say that the
	// address is unverified.
	Claim string
	// GroupsClaim is the claim that lists the holder's groups. Default: groups are ignored.
	GroupsClaim string
	// Scopes are additional scopes for LoginURL, separated by commas or spaces.
	Scopes string
	// Secret returns the client secret for Exchange. Default: none, as for a public client.
	Secret func() (string, error)
	// File keeps the issuer's keys.
	File string
	// Now is the time of the cluster.
	Now    func() time.Time
	Logger *slog.Logger // receives the log messages
}

// Issuer knows the holders of an issuer's tokens. Any goroutine may ask it.
type Issuer struct {
	cfg      Config
	verifier *oidc.IDTokenVerifier
	web      http.Client
	keys     atomic.Pointer[keys]
	endpoint atomic.Pointer[oauth2.Endpoint] // nil until the issuer has described itself

	fetching sync.Mutex
	asked    time.Time // when the issuer was last asked for keys

	told atomic.Int64 // second in which a refusal was last logged
}

// algorithms are those whose signatures count.
var algorithms = []jose.SignatureAlgorithm{
	jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512, jose.ES256, jose.ES384, jose.ES512, jose.EdDSA,
}

// Open returns an issuer with the keys that its file has. Run must follow.
func Open(cfg Config) *Issuer {
	i := &Issuer{cfg: cfg, web: http.Client{Timeout: fetchTimeout, CheckRedirect: stayEncrypted}}
	known := make([]string, len(algorithms))
	for k, a := range algorithms {
		known[k] = string(a)
	}
	i.verifier = oidc.NewVerifier(cfg.Issuer, signatures{i}, &oidc.Config{ClientID: cfg.Audience, SupportedSigningAlgs: known, Now: cfg.Now})
	i.keys.Store(i.readFile())
	return i
}

// signatures is the verifier's view of the keys.
type signatures struct{ *Issuer }

// VerifySignature implements oidc.KeySet.
func (s signatures) VerifySignature(ctx context.Context, token string) ([]byte, error) {
	return s.keys.Load().static.VerifySignature(ctx, token)
}

// IsToken reports whether a credential has the form of an issuer's token.
func IsToken(credential string) bool { return strings.Count(credential, ".") == 2 }

// HasKeys reports whether the issuer has ever told this node its keys.
func (i *Issuer) HasKeys() bool { return i.keys.Load().document != nil }

// Holder returns the name of a token's holder. The reason of a refusal is for the node's log: a stranger
// must not learn it.
func (i *Issuer) Holder(token string) (name string, ok bool) {
	h, ok := i.check(token)
	return h.name, ok
}

func (i *Issuer) check(token string) (_ holder, ok bool) {
	now := i.cfg.Now()
	// The keys may change during the check. A token of a retired key must not be remembered beside the new ones.
	k := i.keys.Load()
	if h, found := k.holder(token); found {
		return h, now.Before(h.ends)
	}
	h, err := i.verify(token)
	if err != nil {
		i.refused(err)
		return holder{}, false
	}
	k.remember(token, h)
	return h, true
}

func (i *Issuer) verify(token string) (holder, error) {
	signed, err := jose.ParseSignedCompact(token, algorithms)
	if err != nil {
		return holder{}, fmt.Errorf("read token: %w", err)
	}
	if id := signed.Signatures[0].Header.KeyID; !i.keys.Load().has(id) {
		i.fetchSoon()
	}
	t, err := i.verifier.Verify(context.Background(), token) // which waits for nothing
	if err != nil {
		return holder{}, err
	}
	var claims map[string]any
	if err := t.Claims(&claims); err != nil {
		return holder{}, fmt.Errorf("read claims: %w", err)
	}
	name, _ := claims[i.cfg.Claim].(string)
	if verified, told := claims["email_verified"]; i.cfg.Claim == "email" && told && !isTrue(verified) {
		return holder{}, errors.New("the issuer has not verified the email address")
	}
	if name == "" {
		return holder{}, fmt.Errorf("the token has no claim %q", i.cfg.Claim)
	}
	profile, err := i.readProfile(claims, t.IssuedAt)
	if err != nil {
		return holder{}, err
	}
	return holder{name: name, ends: t.Expiry, profile: profile}, event.CheckName("principal", "oidc/"+name)
}

// isTrue reads a claim that some issuers write as a string, such as Apple, Cognito and Entra.
func isTrue(claim any) bool {
	text, _ := claim.(string)
	return claim == true || strings.EqualFold(text, "true")
}

// refused logs the reason of a refusal, at most one a second.
func (i *Issuer) refused(err error) {
	if now := time.Now().Unix(); i.told.Swap(now) != now {
		i.cfg.Logger.Warn("a token of the OpenID issuer was refused", "reason", err)
	}
}
