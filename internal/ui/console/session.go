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
)

// A browser sends a host's cookies to all its ports. So a program on another port can get the cookie,
// and a session has two halves:
//
//	cookie   a random key. HttpOnly: no script reads it.
//	ticket   the token, encrypted with that key. It is in the page's local storage, which browsers do
//	         separate by port. The script sends it in a header.
//
// A request needs both. A browser that opens an address cannot send the ticket, so it gets a page without
// data, whose script asks again. Nodes keep nothing: a session works at each node, and after a restart.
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
func (h *Handler) Invitation() string { return Base + "#code=" + h.code }

// cookieName names a ticket's cookie, so that consoles on several ports of a host keep their cookies apart.
func cookieName(ticket string) string {
	hash := sha256.Sum256([]byte(ticket))
	return cookiePrefix + hex.EncodeToString(hash[:6])
}

func cipherOf(key string) cipher.AEAD {
	hash := sha256.Sum256([]byte(key))
	block, _ := aes.NewCipher(hash[:]) // the size is valid
	aead, _ := cipher.NewGCMWithRandomNonce(block)
	return aead
}

// tokenOf returns the token of a request's session, or "" unless the request has both halves.
func tokenOf(r *http.Request) string {
	ticket := r.Header.Get(ticketHeader)
	cookie, err := r.Cookie(cookieName(ticket))
	if err != nil {
		return ""
	}
	sealed, _ := base64.RawURLEncoding.DecodeString(ticket) // Open refuses a damaged ticket
	token, err := cipherOf(cookie.Value).Open(nil, nil, sealed, nil)
	if err != nil {
		return ""
	}
	return string(token)
}

// lacksTicket reports whether a browser may have a session, and only its script can tell.
func lacksTicket(r *http.Request) bool {
	return r.Header.Get(ticketHeader) == "" &&
		slices.ContainsFunc(r.Cookies(), func(c *http.Cookie) bool { return strings.HasPrefix(c.Name, cookiePrefix) })
}

// originOf returns the page's origin. A proxy in front may have changed the request's host and scheme.
func originOf(r *http.Request) *url.URL {
	if u, err := url.Parse(r.Header.Get("Origin")); err == nil && u.Host != "" {
		return u
	}
	if r.TLS != nil {
		return &url.URL{Scheme: "https", Host: r.Host}
	}
	return &url.URL{Scheme: "http", Host: r.Host}
}

func isLoopback(host string) bool {
	address, err := netip.ParseAddr(host)
	return err == nil && address.IsLoopback() || host == "localhost" || strings.HasSuffix(host, ".localhost")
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
	token, err := h.admit(r)
	if err != nil {
		h.writeProblem(w, r, err)
		return
	}
	key := randomText()
	ticket := base64.RawURLEncoding.EncodeToString(cipherOf(key).Seal(nil, nil, []byte(token), nil))
	logout(w, r)
	http.SetCookie(w, newCookie(r, cookieName(ticket), key))
	w.Header().Set("Content-Type", "text/plain")
	fmt.Fprint(w, ticket)
}

// admit returns the token for a new session.
func (h *Handler) admit(r *http.Request) (token string, err error) {
	if h.cfg.Private {
		if !equalSecrets(r.PostFormValue("code"), h.code) || h.codeUsed.Swap(true) {
			return "", errNotInvited
		}
		return h.secret, nil
	}
	if err := h.checkLogin(r); err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(r.Context(), actionTimeout)
	defer cancel()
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
	v, end := h.newVisit(r, token, readTimeout)
	defer end()
	if err := v.identify(); err != nil {
		return "", err
	}
	if h.cfg.LoggedIn != nil {
		h.cfg.LoggedIn(ctx, v.user.Principal)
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

// logout deletes the cookie of the request's session.
func logout(w http.ResponseWriter, r *http.Request) {
	if old, err := r.Cookie(cookieName(r.Header.Get(ticketHeader))); err == nil {
		cookie := newCookie(r, old.Name, "")
		cookie.MaxAge = -1
		http.SetCookie(w, cookie)
	}
}
