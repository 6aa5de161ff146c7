package console

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/console/internal/show"
)

// A browser sends a hostname's cookies to all its ports. So a program on another port can get the cookie,
// and a session has two halves:
//
//	cookie   a random key. HttpOnly: no script reads it.
//	ticket   the token, encrypted with that key. It is in the page's local storage, which browsers do
//	         separate by port. The script sends it in a header.
//
// A request needs both. A browser that opens an address cannot send the ticket, so it gets a page without
// data, whose script asks again.
//
// The ticket's key also has a secret that only the cluster knows, see Sessions. A logout deletes that secret, so a copy of
// both halves neither works afterwards nor reveals the token.
const (
	ticketHeader = "Edri-Console-Ticket"
	cookiePrefix = "edri-console-"
	// maxLoginBytes bounds the form of a login, and maxTokenBytes a token, so that its ticket fits in a header.
	maxLoginBytes = 64 << 10
	maxTokenBytes = 32 << 10
)

var errNotInvited = event.Errorf(event.CodeUnauthenticated, "this console answers only the browser that opened its address first")

func randomText() string { return rand.Text() + rand.Text() } // 52 characters, as a PKCE verifier needs at least 43

// Invitation returns the path at which one browser enters a private console. The code stands in the
// fragment, so a program that only fetches the address does not use it up.
func (h *Handler) Invitation() string { return show.Base + "#code=" + h.code }

// cookieName names a ticket's cookie, so that consoles on several ports of a hostname keep their cookies apart.
func cookieName(ticket string) string {
	hash := sha256.Sum256([]byte(ticket))
	return cookiePrefix + hex.EncodeToString(hash[:6])
}

// sessionID returns the id by which the cluster knows the session of a cookie.
func sessionID(cookie string) [32]byte { return sha256.Sum256([]byte("session " + cookie)) }

func cipherOf(cookie, secret string) cipher.AEAD {
	hash := sha256.Sum256([]byte(cookie + secret))
	block, _ := aes.NewCipher(hash[:]) // the size is valid
	aead, _ := cipher.NewGCMWithRandomNonce(block)
	return aead
}

// cookieOf returns the cookie that belongs to a request's ticket, or nil.
func cookieOf(r *http.Request) *http.Cookie {
	cookie, _ := r.Cookie(cookieName(r.Header.Get(ticketHeader)))
	return cookie
}

// tokenOf returns the token of a request's session, or "" unless the request has both halves.
func (h *Handler) tokenOf(r *http.Request) (string, error) {
	cookie, secret := cookieOf(r), ""
	if cookie == nil {
		return "", nil
	}
	if h.cfg.Sessions != nil {
		var err error
		if secret, err = h.cfg.Sessions.Secret(r.Context(), sessionID(cookie.Value)); err != nil {
			return "", err
		}
	}
	sealed, _ := base64.RawURLEncoding.DecodeString(r.Header.Get(ticketHeader)) // Open refuses a damaged ticket
	token, err := cipherOf(cookie.Value, secret).Open(nil, nil, sealed, nil)
	if err != nil {
		return "", nil
	}
	return string(token), nil
}

// lacksTicket reports whether a browser may have a session, and only its script can tell.
func lacksTicket(r *http.Request) bool {
	return r.Header.Get(ticketHeader) == "" &&
		slices.ContainsFunc(r.Cookies(), func(c *http.Cookie) bool { return strings.HasPrefix(c.Name, cookiePrefix) })
}

// originOf returns the page's origin. A proxy in front may have changed the request's hostname and scheme.
func originOf(r *http.Request) *url.URL {
	if u, err := url.Parse(r.Header.Get("Origin")); err == nil && u.Host != "" {
		return u
	}
	if r.TLS != nil {
		return &url.URL{Scheme: "https", Host: r.Host}
	}
	return &url.URL{Scheme: "http", Host: r.Host}
}

func isLoopback(hostname string) bool {
	address, err := netip.ParseAddr(hostname)
	return err == nil && address.IsLoopback() || hostname == "localhost" || strings.HasSuffix(hostname, ".localhost")
}

func newCookie(r *http.Request, name, value string) *http.Cookie {
	origin := originOf(r)
	return &http.Cookie{
		Name: name, Value: value, Path: baseOf(r), HttpOnly: true, SameSite: http.SameSiteLaxMode,
		Secure: origin.Scheme == "https" || !isLoopback(origin.Hostname()),
	}
}

// login begins a session, and ends the request's earlier one. Its answer is the ticket.
func (h *Handler) login(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, maxLoginBytes)
	ctx, cancel := context.WithTimeout(r.Context(), actionTimeout)
	defer cancel()
	key, secret := randomText(), ""
	token, principal, err := h.admit(ctx, r)
	if err == nil {
		err = h.endSession(ctx, w, r)
	}
	if err == nil && h.cfg.Sessions != nil {
		secret, err = h.cfg.Sessions.Begin(ctx, sessionID(key), principal)
	}
	if err != nil {
		h.writeProblem(w, r, err)
		return
	}
	ticket := base64.RawURLEncoding.EncodeToString(cipherOf(key, secret).Seal(nil, nil, []byte(token), nil))
	http.SetCookie(w, newCookie(r, cookieName(ticket), key))
	w.Header().Set("Content-Type", "text/plain")
	fmt.Fprint(w, ticket)
}

// admit returns the token for a new session, and its holder.
func (h *Handler) admit(ctx context.Context, r *http.Request) (token, principal string, err error) {
	if h.cfg.Private {
		if !equalSecrets(r.PostFormValue("code"), h.code) || h.codeUsed.Swap(true) {
			return "", "", errNotInvited
		}
		return h.secret, "", nil
	}
	if token, err = h.tokenOfLogin(ctx, r); err != nil {
		return "", "", err
	}
	v, end := h.begin(r, readTimeout)
	defer end()
	if err := v.identifyBy(token); err != nil {
		return "", "", err
	}
	return token, v.User.Principal, nil
}

// tokenOfLogin returns the token that a person has typed, or that the issuer gives for a code.
func (h *Handler) tokenOfLogin(ctx context.Context, r *http.Request) (token string, err error) {
	if err := h.checkLogin(r); err != nil {
		return "", err
	}
	if code := r.PostFormValue("code"); code != "" && h.cfg.Issuer != nil {
		// Only the tab that began the login has a verifier. A link could bring somebody else's code.
		verifier := r.PostFormValue("verifier")
		if verifier == "" {
			return "", event.Errorf(event.CodeUnauthenticated, "the login did not begin in this tab; try again")
		}
		if token, err = h.cfg.Issuer.Exchange(ctx, callbackOf(r), code, verifier); err != nil {
			return "", err
		}
	} else if token = strings.TrimSpace(r.PostFormValue("token")); token == "" {
		return "", event.Errorf(event.CodeInvalid, "the token is empty")
	}
	if len(token) > maxTokenBytes {
		return "", event.TooLarge("token in bytes", int64(len(token)), maxTokenBytes)
	}
	return token, nil
}

// checkLogin refuses a login where no session can exist.
func (h *Handler) checkLogin(r *http.Request) error {
	if h.cfg.Connect == nil {
		return event.Errorf(event.CodeNotFound, "this console has no login")
	}
	if origin := originOf(r); origin.Scheme != "https" && !isLoopback(origin.Hostname()) {
		return event.Errorf(event.CodeInvalid, "a login needs https; open this page by https, or run 'edri console'")
	}
	return nil
}

func equalSecrets(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

func callbackOf(r *http.Request) string {
	origin := originOf(r)
	return origin.Scheme + "://" + origin.Host + baseOf(r) + "callback"
}

// beginOpenID tells the script where the issuer asks the person. The script keeps state and verifier in
// the tab's storage, since a program on another port could read or replace a cookie.
func (h *Handler) beginOpenID(w http.ResponseWriter, r *http.Request) {
	err := h.checkLogin(r)
	if err == nil && h.cfg.Issuer == nil {
		err = event.Errorf(event.CodeNotFound, "this node has no OpenID issuer; log in with a token")
	}
	state, verifier, address := randomText(), randomText(), ""
	if err == nil {
		address, err = h.cfg.Issuer.LoginURL(r.Context(), callbackOf(r), state, verifier)
	}
	if err != nil {
		h.writeProblem(w, r, err)
		return
	}
	w.Header().Set("Content-Type", "application/x-www-form-urlencoded")
	fmt.Fprint(w, url.Values{"address": {address}, "state": {state}, "verifier": {verifier}}.Encode())
}

// logout ends the request's session. If the cluster cannot do that now, the browser keeps the session, so that the
// person can try again.
func (h *Handler) logout(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), readTimeout)
	defer cancel()
	if err := h.endSession(ctx, w, r); err != nil {
		h.writeProblem(w, r, event.Errorf(event.CodeUnavailable, "you may still be logged in, so log out again when the cluster has a leader: %s", event.AsError(err).Message))
	}
}

// endSession ends the request's session, if it has one, and deletes its cookie.
func (h *Handler) endSession(ctx context.Context, w http.ResponseWriter, r *http.Request) error {
	old := cookieOf(r)
	if old == nil {
		return nil
	}
	if h.cfg.Sessions != nil {
		id := sessionID(old.Value)
		_, err := h.cfg.Sessions.Secret(ctx, id) // anybody can send a cookie, and only a real session may cost a commit
		if err == nil {
			err = h.cfg.Sessions.End(ctx, id)
		}
		if err != nil && event.CodeOf(err) != event.CodeUnauthenticated {
			return err
		}
	}
	cookie := newCookie(r, old.Name, "")
	cookie.MaxAge = -1
	http.SetCookie(w, cookie)
	return nil
}
