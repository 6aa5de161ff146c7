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
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/reasons"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/internal/base/remote"
)

// secretFields never come from a URL, which is logged, and never go back into a page.
var secretFields = []string{"password", "old", "confirm"}

// accounts returns the site's accounts as the client uses them.
func (in *incoming) accounts() accounts.Store {
	a := in.site.Accounts
	s := accounts.Store{Client: in.client, Bucket: a.Bucket, Lasts: a.Lasts, Limiter: in.logins}
	cookie, err := in.r.Cookie(sitedef.HostOnly + a.Cookie())
	if err != nil && !headers.IsSecure(in.r) {
		cookie, err = in.r.Cookie(a.Cookie())
	}
	if err == nil {
		s.Token = cookie.Value
	}
	return s
}

// hasLogin reports whether the client is logged in to the site's accounts.
func (in *incoming) hasLogin() bool { return in.site.Accounts != nil && in.user != nil }

// identify sets the user if the client has a session.
func (in *incoming) identify() error {
	store := in.accounts()
	if store.Token == "" {
		return nil
	}
	name, data, err := store.Identify(in.context())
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
	fields["user"] = eventdata.JSON(name)
	in.user = &User{name, fields}
	return nil
}

// passAccount does the guard's work for a site with accounts. Open routes learn the user too, so that their
// pages can show who is logged in. False: the client has an answer already.
func (x *exchange) passAccount(open bool) (passed bool, err error) {
	if open && x.isStatic() {
		return true, nil
	}
	if err := x.identify(); err != nil || open || x.user != nil {
		return err == nil, err
	}
	page := x.site.Accounts.LoginPage
	if page == "" || !headers.PrefersHTML(x.r) {
		return false, problems.Refusal{Status: http.StatusUnauthorized, Detail: "log in first"}
	}
	if next := x.r.URL.RequestURI(); headers.IsRead(x.r) && next != "/" {
		page = withQuery(page, url.Values{"next": {next}})
	}
	x.out().varyByAccept()
	x.w.Header()["Cache-Control"] = headers.NoStore
	x.w.Header().Set("Location", x.prefix+page)
	x.w.WriteHeader(http.StatusSeeOther)
	return false, nil
}

// accountForm has the fields of sitedef.AccountForms.
type accountForm struct {
	Name, Password, Old, Next string
	Confirm                   *string
}

// serveAccount carries out the route's action on an account.
func (x *exchange) serveAccount(rt *sitedef.Route, wrong eventdata.Invalid) error {
	form, err := x.takeAccountForm(rt, wrong)
	if err != nil {
		return err
	}
	x.createBuckets(x.r.Context())
	token, err := x.changeAccount(rt, form)
	switch {
	case errors.Is(err, accounts.ErrTaken):
		return eventdata.Invalid{{Pointer: "/name", Detail: reasons.Taken}}
	case errors.Is(err, accounts.ErrWrong) && rt.Account == sitedef.ChangePassword:
		return eventdata.Invalid{{Pointer: "/old", Detail: reasons.Wrong}}
	case errors.Is(err, accounts.ErrWrong):
		return eventdata.Invalid{{Pointer: "/password", Detail: reasons.NoLogin}}
	case errors.Is(err, accounts.ErrTooManyTries):
		x.w.Header().Set("Retry-After", "300")
		return problems.Refusal{Status: http.StatusTooManyRequests, Detail: err.Error()}
	case err != nil:
		return err
	}
	if token != "" || rt.Account == sitedef.LogOut {
		x.setSession(token)
	}
	x.out().noteWrite()
	x.w.Header()["Cache-Control"] = headers.NoStore
	status := http.StatusNoContent
	if rt.Then != nil && x.goOn(rt, eventdata.Fields{"name": {Value: eventdata.JSON(form.Name)}}) {
		status = http.StatusSeeOther
		if next, ok := x.ownTarget(form.Next); ok {
			x.w.Header().Set("Location", x.prefix+next)
		}
	}
	x.w.WriteHeader(status)
	return nil
}

// takeAccountForm checks the fields of an action, and takes the secret fields from the request.
func (x *exchange) takeAccountForm(rt *sitedef.Route, wrong eventdata.Invalid) (form accountForm, err error) {
	delete(x.fields, headers.IdempotencyKey) // the answer to a retry would need the token, which nobody keeps
	for _, name := range secretFields {
		if x.fields[name].Stray {
			delete(x.fields, name)
		}
	}
	data, err := x.fields.DataOf(sitedef.AccountForms()[rt.Account], rt.OwnNames(), wrong, headers.IsForm(x.r))
	for _, name := range secretFields {
		if x.fields.Text(name) != "" { // an empty field has a reason of its own
			delete(x.fields, name)
		}
	}
	if wrong = nil; err != nil && !errors.As(err, &wrong) {
		return form, err
	}
	_ = json.Unmarshal(data, &form) // wrong has the fields that do not fit
	form.Name = strings.ToLower(strings.TrimSpace(form.Name))
	if rt.Account == sitedef.SignUp && !accounts.IsName(form.Name) && !slices.ContainsFunc(wrong, func(f eventdata.WrongField) bool { return f.Pointer == "/name" }) {
		wrong = append(wrong, eventdata.WrongField{Pointer: "/name", Detail: reasons.NoName})
	}
	if form.Confirm != nil && *form.Confirm != form.Password {
		wrong = append(wrong, eventdata.WrongField{Pointer: "/confirm", Detail: reasons.Mismatch})
	}
	if form.Name == "" {
		form.Name = x.user.id()
	}
	return form, wrong.Err()
}

// changeAccount returns the client's new token, if it gets one.
func (x *exchange) changeAccount(rt *sitedef.Route, form accountForm) (token string, err error) {
	store, ctx := x.accounts(), x.context()
	store.From = remote.Network(x.rate.Proxies.Caller(x.r))
	x.warnOfUnnamedProxy(x.r, "the limits of logins")
	switch rt.Account {
	case sitedef.LogIn:
		return store.LogIn(ctx, form.Name, form.Password)
	case sitedef.LogOut:
		if x.user == nil { // else anybody could cause commits with a made-up token
			return "", nil
		}
		return "", store.LogOut(ctx)
	case sitedef.ChangePassword:
		return store.ChangePassword(ctx, x.user.id(), form.Old, form.Password)
	}
	// On a route that is not open, a user creates an account for somebody else.
	token, err = store.SignUp(ctx, form.Name, form.Password, rt.Open)
	if rt.Open && errors.Is(err, accounts.ErrTaken) {
		if token, err := store.LogIn(ctx, form.Name, form.Password); err == nil { // a double click
			return token, nil
		}
	}
	return token, err
}

// setSession gives the client a token, or deletes its cookies if the token is empty.
func (x *exchange) setSession(token string) {
	a := x.site.Accounts
	set := func(name string, secure bool) {
		cookie := &http.Cookie{Name: name, Value: token, Path: "/", MaxAge: -1, Secure: secure, HttpOnly: true, SameSite: http.SameSiteLaxMode}
		if token != "" {
			cookie.MaxAge = max(1, int(a.Lasts.Seconds()))
		}
		http.SetCookie(x.w, cookie)
	}
	if headers.IsSecure(x.r) {
		set(sitedef.HostOnly+a.Cookie(), true)
	}
	if !headers.IsSecure(x.r) || token == "" {
		set(a.Cookie(), false)
	}
}

// ownTarget returns a client's URL if it is a path of this site with a GET route. Any other URL would
// let a link to the login lead to a stranger's page.
func (in *incoming) ownTarget(target string) (string, bool) {
	u, err := url.Parse(target)
	if err != nil || !strings.HasPrefix(target, "/") || strings.HasPrefix(target, "//") ||
		strings.Contains(u.Path, "//") || strings.Contains(u.Path, `\`) || hasDots(u.Path) {
		return "", false
	}
	_, pattern := in.mux.Handler(&http.Request{Method: http.MethodGet, URL: u})
	return u.RequestURI(), pattern != anyPattern
}
