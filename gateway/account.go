package gateway

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/edri-io/edri/gateway/internal/accounts"
	"github.com/edri-io/edri/internal/base/remote"
)

// hostOnly begins the name of a cookie that browsers take only over HTTPS, and only from the host itself.
// So neither a subdomain nor the network can give a visitor somebody else's session.
const hostOnly = "__Host-"

// Reasons for the fields of accounts. fieldRules has their rules.
const (
	reasonNoName   = "must look like ann, ann-2 or ann@example.com, without spaces or accents"
	reasonTaken    = "is taken"
	reasonWrong    = "is wrong"
	reasonNoLogin  = "does not belong to this name"
	reasonMismatch = "must be the same as the password"
)

// secretFields never come from a URL, which is logged, and never go back into a page.
var secretFields = []string{"password", "old", "confirm"}

// isSecure reports whether the client uses HTTPS. A proxy need not say so, but then the Origin of a form does.
func isSecure(r *http.Request) bool {
	return r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https" || strings.HasPrefix(r.Header.Get("Origin"), "https://")
}

// accounts returns the site's accounts as the client uses them.
func (x *exchange) accounts() accounts.Store {
	a := x.site.accounts
	s := accounts.Store{Client: x.client, Bucket: a.bucket, Lasts: a.lasts, Limiter: x.logins}
	cookie, err := x.r.Cookie(hostOnly + a.cookie())
	if err != nil && !isSecure(x.r) {
		cookie, err = x.r.Cookie(a.cookie())
	}
	if err == nil {
		s.Token = cookie.Value
	}
	return s
}

// hasLogin reports whether the client is logged in to the site's accounts.
func (x *exchange) hasLogin() bool { return x.site.accounts != nil && x.user != nil }

// identify sets the user if the client has a session.
func (x *exchange) identify() error {
	store := x.accounts()
	if store.Token == "" {
		return nil
	}
	name, data, err := store.Identify(x.context())
	if errors.Is(err, accounts.ErrNoSession) {
		return nil
	}
	if err != nil {
		return err
	}
	var fields map[string]json.RawMessage
	if json.Unmarshal(data, &fields) != nil || fields == nil {
		return fmt.Errorf("the key %s%s of the bucket %s must be a JSON object", accounts.Users, name, store.Bucket)
	}
	fields["user"] = encoded(name)
	x.user = &User{name, fields}
	return nil
}

// passAccount does the guard's work for a site with accounts. Open routes learn the user too, so that their
// pages can show who is logged in. False: the client has an answer already.
func (x *exchange) passAccount(open bool) (passed bool, err error) {
	if open && slices.ContainsFunc(x.site.assets, func(a *assets) bool { return a.pattern() == x.r.Pattern }) {
		return true, nil
	}
	if err := x.identify(); err != nil || open || x.user != nil {
		return err == nil, err
	}
	page := x.site.accounts.loginPage
	if page == "" || !prefersHTML(x.r) {
		return false, refusal{http.StatusUnauthorized, "log in first"}
	}
	if next := x.r.URL.RequestURI(); isRead(x.r) && next != "/" {
		page = withQuery(page, url.Values{"next": {next}})
	}
	x.varyByAccept()
	x.w.Header()["Cache-Control"] = noStore
	x.w.Header().Set("Location", x.prefix+page)
	x.w.WriteHeader(http.StatusSeeOther)
	return false, nil
}

// accountForm has the fields of accountForms.
type accountForm struct {
	Name, Password, Old, Next string
	Confirm                   *string
}

// serveAccount carries out the route's action on an account.
func (x *exchange) serveAccount(rt *route, wrong invalid) error {
	form, err := x.takeAccountForm(rt, wrong)
	if err != nil {
		return err
	}
	x.createBuckets(x.r.Context())
	token, err := x.changeAccount(rt, form)
	switch {
	case errors.Is(err, accounts.ErrTaken):
		return invalid{{"/name", reasonTaken}}
	case errors.Is(err, accounts.ErrWrong) && rt.account == changePassword:
		return invalid{{"/old", reasonWrong}}
	case errors.Is(err, accounts.ErrWrong):
		return invalid{{"/password", reasonNoLogin}}
	case errors.Is(err, accounts.ErrTooManyTries):
		x.w.Header().Set("Retry-After", "300")
		return refusal{http.StatusTooManyRequests, err.Error()}
	case err != nil:
		return err
	}
	if token != "" || rt.account == logOut {
		x.setSession(token)
	}
	x.noteWrite()
	x.w.Header()["Cache-Control"] = noStore
	status := http.StatusNoContent
	if rt.then != nil && x.goOn(rt, fields{"name": {value: encoded(form.Name)}}) {
		status = http.StatusSeeOther
		if next, ok := x.ownTarget(form.Next); ok {
			x.w.Header().Set("Location", x.prefix+next)
		}
	}
	x.w.WriteHeader(status)
	return nil
}

// takeAccountForm checks the fields of an action, and takes the secret fields from the request.
func (x *exchange) takeAccountForm(rt *route, wrong invalid) (form accountForm, err error) {
	delete(x.fields, keyField) // the answer to a retry would need the token, which nobody keeps
	for _, name := range secretFields {
		if x.fields[name].stray {
			delete(x.fields, name)
		}
	}
	data, err := x.fields.dataOf(accountForms()[rt.account], rt.ownNames(), wrong, isForm(x.r))
	for _, name := range secretFields {
		if x.fields.text(name) != "" { // an empty field has a reason of its own
			delete(x.fields, name)
		}
	}
	if wrong = nil; err != nil && !errors.As(err, &wrong) {
		return form, err
	}
	_ = json.Unmarshal(data, &form) // wrong has the fields that do not fit
	form.Name = strings.ToLower(strings.TrimSpace(form.Name))
	if rt.account == signUp && !accounts.IsName(form.Name) && !slices.ContainsFunc(wrong, func(f wrongField) bool { return f.Pointer == "/name" }) {
		wrong = append(wrong, wrongField{"/name", reasonNoName})
	}
	if form.Confirm != nil && *form.Confirm != form.Password {
		wrong = append(wrong, wrongField{"/confirm", reasonMismatch})
	}
	if form.Name == "" {
		form.Name = x.user.id()
	}
	return form, wrong.err()
}

// changeAccount returns the client's new token, if it gets one.
func (x *exchange) changeAccount(rt *route, form accountForm) (token string, err error) {
	store, ctx := x.accounts(), x.context()
	store.From = remote.Network(x.rate.proxies.Caller(x.r))
	x.warnOfUnnamedProxy(x.r, "the limits of logins")
	switch rt.account {
	case logIn:
		return store.LogIn(ctx, form.Name, form.Password)
	case logOut:
		if x.user == nil { // else anybody could cause commits with a made-up token
			return "", nil
		}
		return "", store.LogOut(ctx)
	case changePassword:
		return store.ChangePassword(ctx, x.user.id(), form.Old, form.Password)
	}
	// On a route that is not open, a user creates an account for somebody else.
	token, err = store.SignUp(ctx, form.Name, form.Password, rt.open)
	if rt.open && errors.Is(err, accounts.ErrTaken) {
		if token, err := store.LogIn(ctx, form.Name, form.Password); err == nil { // a double click
			return token, nil
		}
	}
	return token, err
}

// setSession gives the client a token, or deletes its cookies if the token is empty.
func (x *exchange) setSession(token string) {
	a := x.site.accounts
	set := func(name string, secure bool) {
		cookie := &http.Cookie{Name: name, Value: token, Path: "/", MaxAge: -1, Secure: secure, HttpOnly: true, SameSite: http.SameSiteLaxMode}
		if token != "" {
			cookie.MaxAge = max(1, int(a.lasts.Seconds()))
		}
		http.SetCookie(x.w, cookie)
	}
	if isSecure(x.r) {
		set(hostOnly+a.cookie(), true)
	}
	if !isSecure(x.r) || token == "" {
		set(a.cookie(), false)
	}
}

// ownTarget returns a client's URL if it is a path of this site with a GET route. Any other URL would
// let a link to the login lead to a stranger's page.
func (x *exchange) ownTarget(target string) (string, bool) {
	u, err := url.Parse(target)
	if err != nil || !strings.HasPrefix(target, "/") || strings.HasPrefix(target, "//") ||
		strings.Contains(u.Path, "//") || strings.Contains(u.Path, `\`) || hasDots(u.Path) {
		return "", false
	}
	_, pattern := x.mux.Handler(&http.Request{Method: http.MethodGet, URL: u})
	return u.RequestURI(), pattern != anyPattern
}
