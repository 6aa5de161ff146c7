package gateway

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/static"
	"github.com/edri-io/edri/internal/format/spans"
)

const (
	// keepAnswer is how long an answer of the guard holds for reads with the same credentials and URL.
	keepAnswer = time.Minute
	// maxAnswers is how many answers are kept.
	maxAnswers = 10_000
)

// User is a client that the guard has identified. It has a name, and fields for routes and pages.
type User struct {
	name   string
	fields map[string]json.RawMessage // user is the name
}

func newUser(data []byte) (*User, error) {
	u := &User{}
	if len(data) == 0 {
		return u, nil
	}
	if err := json.Unmarshal(data, &u.fields); err != nil {
		return nil, event.Errorf(event.CodeInternal, "the guard's response must be a JSON object: %v", err)
	}
	u.name = eventdata.TextOf(u.fields["user"])
	return u, nil
}

// id returns the user's name, empty for nobody.
func (u *User) id() string {
	if u == nil {
		return ""
	}
	return u.name
}

// allFields returns the user's fields, or nil for an anonymous client. The field "user" has the name.
func (u *User) allFields() map[string]json.RawMessage {
	if u == nil {
		return nil
	}
	return u.fields
}

// shownUser is a user in a page: {{.User}} is the name, {{.User.team}} a field.
type shownUser map[string]any

func (u shownUser) String() string {
	if u["user"] == nil {
		return ""
	}
	return fmt.Sprint(u["user"])
}

// view returns the user as pages show it, empty for nobody.
func (u *User) view() shownUser {
	shown := shownUser{}
	if u == nil {
		return shown
	}
	for name, value := range u.fields {
		shown[name] = valueOf(headers.ContentJSON, value)
	}
	return shown
}

// guardQuestion is the data of the request that asks the guard.
type guardQuestion struct {
	Method  string            `json:"method"`
	Path    string            `json:"path"`
	Query   string            `json:"query,omitempty"`
	Headers map[string]string `json:"headers"` // in lowercase, without cookies
	Cookies map[string]string `json:"cookies"`
	User    json.RawMessage   `json:"user,omitempty"` // the answer of the guard, for allow
}

func newGuardQuestion(r *http.Request) guardQuestion {
	q := guardQuestion{Method: r.Method, Path: r.URL.Path, Query: r.URL.RawQuery, Headers: map[string]string{}, Cookies: headers.CookiesOf(r)}
	q.Headers["host"] = r.Host // net/http removes it from the headers
	for name, values := range r.Header {
		// A trace differs with each request, so no answer could be cached. The event's attributes carry it.
		if name != "Cookie" && name != spans.ParentHeader && name != spans.StateHeader && !headers.IsOwn(name) {
			q.Headers[strings.ToLower(name)] = strings.Join(values, ", ")
		}
	}
	return q
}

// pass asks the guard who the client is, and then whether the route is allowed. False: the client has
// an answer already.
func (x *exchange) pass(open bool, allow *eventdata.Type) (passed bool, err error) {
	if x.site.Accounts != nil {
		if passed, err = x.passAccount(open); !passed {
			return false, err
		}
	} else if guard := x.site.Guard; guard != nil && !open {
		if x.user, passed, err = x.askGuard(guard, nil, false); err != nil || !passed {
			return false, err
		}
	}
	if allow != nil {
		if _, passed, err = x.askGuard(allow, x.user, true); err != nil || !passed {
			return false, err
		}
	}
	return true, nil
}

// isStatic reports whether the request is for a static file.
func (in *incoming) isStatic() bool {
	return slices.ContainsFunc(in.site.Assets, func(a *static.Folder) bool { return a.Pattern() == in.r.Pattern })
}

func (x *exchange) askGuard(t *eventdata.Type, user *User, isAllow bool) (_ *User, passed bool, err error) {
	q := newGuardQuestion(x.r)
	if x.isStatic() { // a guard that refuses a file must refuse it under both of its URLs
		q.Path = static.FilePath(x.r)
	}
	if user != nil {
		q.User = eventdata.JSON(user.fields)
	}
	key := sha256.Sum256(eventdata.JSON([]any{t.Name, q, isAllow}))
	if known := x.guards.get(key, time.Now()); known != nil && !x.uncached {
		return known, true, nil
	}
	answer, err := x.call(x.context(), t, "", x.event(rand.Text(), t, eventdata.JSON(q)))
	if refused, ok := errors.AsType[*client.Problem](err); ok && refused.Status == 0 {
		refused.Status = http.StatusForbidden
	}
	if err != nil {
		return nil, false, err
	}
	reply, err := replyOf(&answer)
	if err != nil {
		return nil, false, err
	}
	if reply.status != 0 { // even 200: the guard answers the client itself
		x.out().varyByAccept()
		if !x.comesBack(reply.status) {
			x.out().sendReply(reply)
		}
		return nil, false, nil
	}
	known, err := newUser(answer.Data)
	if err != nil {
		return nil, false, err
	}
	if known.fields == nil { // typically the result of looking up an unknown session
		x.logger.Debug("a client was refused because the handler's response has no object; {} admits", "type", t.Name)
		return nil, false, problems.Refusal{Status: http.StatusForbidden, Detail: "access is denied"}
	}
	x.setGuardCookies(reply.cookies)
	// A cached answer would let a client write, or open a socket or a tunnel, after its logout. And with a cached answer
	// that has set cookies, the next client with the same headers would be this user, without the cookies.
	if headers.IsRead(x.r) && !x.routeOf(x.r).TakesWebSocket() && len(reply.cookies) == 0 {
		x.guards.put(key, known, time.Now())
	}
	return known, true, nil
}

// guardCache caches the guard's admissions by the digest of the question.
type guardCache struct {
	mu    *sync.Mutex
	known map[[sha256.Size]byte]cachedUser
}

type cachedUser struct {
	user  *User
	until time.Time
}

func newGuardCache() guardCache { return guardCache{&sync.Mutex{}, map[[sha256.Size]byte]cachedUser{}} }

func (a *guardCache) get(key [sha256.Size]byte, now time.Time) *User {
	a.mu.Lock()
	defer a.mu.Unlock()
	if known := a.known[key]; now.Before(known.until) {
		return known.user
	}
	return nil
}

func (a *guardCache) put(key [sha256.Size]byte, user *User, now time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.known) == maxAnswers {
		clear(a.known) // each is asked for again
	}
	a.known[key] = cachedUser{user, now.Add(keepAnswer)}
}

// setGuardCookies adds a guard's cookies to an answer that is still to be made. That answer may be a static file, or
// a response that its handler has marked as public. A cache would then give the cookies to other clients.
func (x *exchange) setGuardCookies(cookies []string) {
	if len(cookies) > 0 {
		x.out().setCookies(cookies)
		x.w = uncachedWriter{x.w}
		forbidStoring(x.w.Header()) // for an answer that writes nothing
	}
}

// staticRequest returns the request for a static file. If the answer has a guard's cookies, the request loses the
// conditions that lead to 304: a cache adds the headers of a 304 to the copy that it already shares.
func (x *exchange) staticRequest() *http.Request {
	if _, hasCookies := x.w.(uncachedWriter); !hasCookies {
		return x.r
	}
	r := x.r.Clone(x.r.Context())
	r.Header.Del("If-None-Match")
	r.Header.Del("If-Modified-Since")
	return r
}

// uncachedWriter keeps an answer out of all caches, whatever headers the answer has set.
type uncachedWriter struct{ http.ResponseWriter }

// WriteHeader implements http.ResponseWriter.
func (w uncachedWriter) WriteHeader(status int) {
	forbidStoring(w.Header())
	w.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (w uncachedWriter) Write(p []byte) (int, error) {
	forbidStoring(w.Header())
	return w.ResponseWriter.Write(p)
}

// Unwrap lets http.ResponseController flush, set deadlines and take the connection over.
func (w uncachedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// forbidStoring also removes the headers that proxies prefer to Cache-Control, such as CDN-Cache-Control.
func forbidStoring(h http.Header) {
	for name := range h {
		if strings.HasSuffix(name, "-Cache-Control") || name == "Surrogate-Control" || name == "X-Accel-Expires" {
			delete(h, name)
		}
	}
	h["Cache-Control"] = headers.NoStore
}
