package sitedef

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/accounts"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/schema/check"
)

// HostOnly begins the name of a cookie that browsers take only over HTTPS, and only from exactly this hostname.
// So neither a subdomain nor the network can give a visitor somebody else's session.
const HostOnly = "__Host-"

// The life of a login session. Browsers keep no cookie for longer than the maximum.
const (
	defaultLoginTime = 14 * 24 * time.Hour
	maxLoginTime     = 400 * 24 * time.Hour
)

// The actions of the option account.
const (
	SignUp         = "signup"
	LogIn          = "login"
	LogOut         = "logout"
	ChangePassword = "password"
)

// AccountForms has the fields of the actions, as event types. So they get the checks, the field errors and the
// description that other forms get. No event is made of them.
var AccountForms = sync.OnceValue(func() map[string]*eventdata.Type {
	const text, fresh = "{type: string}", "{type: string, minLength: 8, maxLength: 256}"
	form := func(action, required, fields string) string {
		return fmt.Sprintf("  account.%s: {data: {type: object, required: [%s], properties: {next: %s, %s}}}\n", action, required, text, fields)
	}
	file, err := check.Parse("accounts", []byte("set: accounts\ntypes:\n"+
		form(SignUp, "name, password", "name: {type: string, minLength: 1}, password: "+fresh+", confirm: "+text)+
		form(LogIn, "name, password", "name: {type: string, minLength: 1}, password: {type: string, minLength: 1}")+
		form(LogOut, "", "")+
		form(ChangePassword, "old, password", "old: {type: string, minLength: 1}, password: "+fresh+", confirm: "+text)))
	if err != nil {
		panic(err) // the text is constant
	}
	forms := map[string]*eventdata.Type{}
	for _, t := range file.Types {
		forms[strings.TrimPrefix(t.Name(), "account.")] = eventdata.NewType(t)
	}
	return forms
})

// Accounts are the part accounts of site.yaml.
type Accounts struct {
	line   int
	Bucket string
	Lasts  time.Duration
	// LoginPage is the path to which a browser without a session is sent; empty: none.
	LoginPage string
}

// Cookie returns the name of the session's cookie. Sites on one hostname share a login if they share the bucket.
func (a *Accounts) Cookie() string { return "edri-session-" + a.Bucket }

func (l *loader) parseAccounts(r reader, of member) {
	a := &Accounts{line: of.line, Lasts: defaultLoginTime}
	for _, m := range r.members(of.value, "bucket", "session") {
		if m.name == "bucket" {
			a.Bucket = r.text(m)
		} else {
			a.Lasts = r.duration(m, maxLoginTime)
		}
	}
	if event.CheckName("bucket", a.Bucket) != nil || (&http.Cookie{Name: a.Cookie()}).Valid() != nil {
		r.fault(of.line, "accounts needs a bucket of its own, named with letters, digits and -, such as {bucket: accounts}")
	}
	l.site.Accounts = a
}

func parseAccountAction(_ *loader, r reader, made *Route, m member) {
	if made.Account = r.text(m); made.Account != "" && AccountForms()[made.Account] == nil {
		r.fault(m.line, "account must be signup, login, logout or password")
	}
}

// completeAccounts checks the accounts against the whole site, and lets them stand in for the guard.
func (l *loader) completeAccounts(r reader) {
	a := l.site.Accounts
	if a != nil {
		if l.site.Guard != nil {
			r.fault(a.line, "the site has accounts and a guard; choose one, and use allow for further checks")
		}
		l.site.Guard = &eventdata.Type{Name: "accounts " + a.Bucket}
		if !slices.ContainsFunc(l.site.Buckets, func(b Bucket) bool { return b.Name == a.Bucket }) {
			l.site.Buckets = append(l.site.Buckets, Bucket{Name: a.Bucket})
		}
	}
	for _, rt := range l.site.Routes {
		for _, text := range l.accountFaults(rt) {
			r.fault(rt.line, "%s %s: %s", rt.Method, rt.Path, text)
		}
	}
}

// accountFaults returns where a route does not fit the accounts, or could reveal their secrets.
func (l *loader) accountFaults(rt *Route) (faults []string) {
	a := l.site.Accounts
	switch {
	case a == nil && rt.Account != "":
		return []string{"account needs accounts, such as accounts: {bucket: accounts}"}
	case a == nil:
		return nil
	case rt.Account != "" && (rt.Method == http.MethodGet || rt.Page != nil):
		faults = append(faults, "account needs a method such as POST, and no page")
	case rt.Account == LogIn && !rt.Open:
		faults = append(faults, "a login needs open: true")
	case rt.Account == ChangePassword && rt.Open:
		faults = append(faults, "a change of the password must not be open")
	}
	mayBeChanges := func(stream Placeholders) bool { return stream.matches(event.KeyStreamPrefix + a.Bucket) }
	if rt.Events != nil && mayBeChanges(*rt.Events) || slices.ContainsFunc(rt.With, func(r Read) bool {
		return r.Bucket == a.Bucket && !strings.HasPrefix(r.At.Text, accounts.Users) || r.Kind == "events" && mayBeChanges(r.At)
	}) {
		faults = append(faults, fmt.Sprintf("could show passwords and sessions; of the bucket %s, read only keys under %s", a.Bucket, accounts.Users))
	}
	if slices.ContainsFunc(rt.From, func(s Source) bool { return s.Kind == "cookie" && strings.HasSuffix(s.Name, a.Cookie()) }) {
		faults = append(faults, "the session's cookie is secret; use user under from")
	}
	return faults
}

// findLoginPage finds the page of the first login form. Call it after findForm.
func (l *loader) findLoginPage(r reader) {
	for _, rt := range l.site.Routes {
		if rt.Account != LogIn || l.site.Accounts == nil {
			continue
		}
		switch {
		case rt.Form != nil && len(rt.Form.Wildcards) == 0 && l.site.Accounts.LoginPage == "":
			l.site.Accounts.LoginPage = rt.Form.PathOf(nil)
		case rt.Form == nil && slices.ContainsFunc(l.site.Routes, func(page *Route) bool { return page.Page != nil && page.Path == rt.Path && !page.Open }):
			r.fault(rt.line, "GET %s: the page of a login needs open: true", rt.Path)
		}
	}
}
