package gateway

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/accounts"
	"github.com/edri-io/edri/schema/check"
)

// The life of a login session. Browsers keep no cookie for longer than the maximum.
const (
	defaultLoginTime = 14 * 24 * time.Hour
	maxLoginTime     = 400 * 24 * time.Hour
)

// The actions of the option account.
const (
	signUp         = "signup"
	logIn          = "login"
	logOut         = "logout"
	changePassword = "password"
)

// accountForms has the fields of the actions, as event types. So they get the checks, the field errors and the
// description that other forms get. No event is made of them.
var accountForms = sync.OnceValue(func() map[string]*eventType {
	const text, fresh = "{type: string}", "{type: string, minLength: 8, maxLength: 256}"
	form := func(action, required, fields string) string {
		return fmt.Sprintf("  account.%s: {data: {type: object, required: [%s], properties: {next: %s, %s}}}\n", action, required, text, fields)
	}
	file, err := check.Parse("accounts", []byte("set: accounts\ntypes:\n"+
		form(signUp, "name, password", "name: {type: string, minLength: 1}, password: "+fresh+", confirm: "+text)+
		form(logIn, "name, password", "name: {type: string, minLength: 1}, password: {type: string, minLength: 1}")+
		form(logOut, "", "")+
		form(changePassword, "old, password", "old: {type: string, minLength: 1}, password: "+fresh+", confirm: "+text)))
	if err != nil {
		panic(err) // the text is constant
	}
	forms := map[string]*eventType{}
	for _, t := range file.Types {
		forms[strings.TrimPrefix(t.Name(), "account.")] = newEventType(t)
	}
	return forms
})

// accountSettings are the part accounts of site.yaml.
type accountSettings struct {
	line   int
	bucket string
	lasts  time.Duration
	// loginPage is the path to which a browser without a session is sent; empty: none.
	loginPage string
}

// cookie returns the name of the session's cookie. Sites on one host share a login if they share the bucket.
func (a *accountSettings) cookie() string { return "edri-session-" + a.bucket }

func (l *loader) parseAccounts(r reader, of member) {
	a := &accountSettings{line: of.line, lasts: defaultLoginTime}
	for _, m := range r.members(of.value, "bucket", "session") {
		if m.name == "bucket" {
			a.bucket = r.text(m)
		} else {
			a.lasts = r.duration(m, maxLoginTime)
		}
	}
	if event.CheckName("bucket", a.bucket) != nil || (&http.Cookie{Name: a.cookie()}).Valid() != nil {
		r.fault(of.line, "accounts needs a bucket of its own, named with letters, digits and -, such as {bucket: accounts}")
	}
	l.site.accounts = a
}

func parseAccountAction(_ *loader, r reader, made *route, m member) {
	if made.account = r.text(m); made.account != "" && accountForms()[made.account] == nil {
		r.fault(m.line, "account must be signup, login, logout or password")
	}
}

// completeAccounts checks the accounts against the whole site, and lets them stand in for the guard.
func (l *loader) completeAccounts(r reader) {
	a := l.site.accounts
	if a != nil {
		if l.site.guard != nil {
			r.fault(a.line, "the site has accounts and a guard; choose one, and use allow for further checks")
		}
		l.site.guard = &eventType{name: "accounts " + a.bucket}
		if !slices.ContainsFunc(l.site.buckets, func(b bucket) bool { return b.name == a.bucket }) {
			l.site.buckets = append(l.site.buckets, bucket{name: a.bucket})
		}
	}
	for _, rt := range l.site.routes {
		for _, text := range l.accountFaults(rt) {
			r.fault(rt.line, "%s %s: %s", rt.method, rt.path, text)
		}
	}
}

// accountFaults returns where a route does not fit the accounts, or could reveal their secrets.
func (l *loader) accountFaults(rt *route) (faults []string) {
	a := l.site.accounts
	switch {
	case a == nil && rt.account != "":
		return []string{"account needs accounts, such as accounts: {bucket: accounts}"}
	case a == nil:
		return nil
	case rt.account != "" && (rt.method == http.MethodGet || rt.page != nil):
		faults = append(faults, "account needs a method such as POST, and no page")
	case rt.account == logIn && !rt.open:
		faults = append(faults, "a login needs open: true")
	case rt.account == changePassword && rt.open:
		faults = append(faults, "a change of the password must not be open")
	}
	mayBeChanges := func(stream blanks) bool { return stream.matches(event.KeyStreamPrefix + a.bucket) }
	if rt.events != nil && mayBeChanges(*rt.events) || slices.ContainsFunc(rt.with, func(r read) bool {
		return r.bucket == a.bucket && !strings.HasPrefix(r.at.text, accounts.Users) || r.kind == "events" && mayBeChanges(r.at)
	}) {
		faults = append(faults, fmt.Sprintf("could show passwords and sessions; of the bucket %s, read only keys under %s", a.bucket, accounts.Users))
	}
	if slices.ContainsFunc(rt.from, func(s source) bool { return s.kind == "cookie" && strings.HasSuffix(s.name, a.cookie()) }) {
		faults = append(faults, "the session's cookie is secret; use user under from")
	}
	return faults
}

// findLoginPage finds the page of the first login form. Call it after findForm.
func (l *loader) findLoginPage(r reader) {
	for _, rt := range l.site.routes {
		if rt.account != logIn || l.site.accounts == nil {
			continue
		}
		switch {
		case rt.form != nil && len(rt.form.wildcards) == 0 && l.site.accounts.loginPage == "":
			l.site.accounts.loginPage = rt.form.pathOf(nil)
		case rt.form == nil && slices.ContainsFunc(l.site.routes, func(page *route) bool { return page.page != nil && page.path == rt.path && !page.open }):
			r.fault(rt.line, "GET %s: the page of a login needs open: true", rt.path)
		}
	}
}

// matches reports whether clients can fill the blanks so that they give a name.
func (b blanks) matches(name string) bool {
	texts := make([]string, len(b.texts))
	for i, text := range b.texts {
		texts[i] = regexp.QuoteMeta(text)
	}
	found, _ := regexp.MatchString("^"+strings.Join(texts, "[^/]+")+"$", name) // YAML has only UTF-8
	return found
}
