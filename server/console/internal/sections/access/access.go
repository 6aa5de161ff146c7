package access

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/callkey"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

// Add adds the section's pages and actions to a catalog.
func Add(catalog *ui.Catalog) {
	catalog.AddPage(ui.Page{Path: "access", Template: "access", Section: "access", Load: loadAccess})
	controls := func(url.Values) []core.Right { return ui.Rights(core.Control, core.Cluster, core.PartAccess) }
	binding := func(verb string) func(url.Values) string {
		return func(a url.Values) string {
			return shell.Edri("roles "+verb, cmp.Or(a.Get("principal"), "PRINCIPAL"), cmp.Or(a.Get("role"), "ROLE")).String()
		}
	}
	catalog.AddAction(ui.Action{
		Name: "role.bind", Label: "Give a role", Needs: controls, Command: binding("bind"), Ask: askBind, Do: bindRole,
	})
	catalog.AddAction(ui.Action{
		Name: "role.unbind", Label: "Take away", Destructive: true, Needs: controls, Command: binding("unbind"),
		Ask: func(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
			d := ui.Dialog{Title: "Take the role " + a.Get("role") + " from " + a.Get("principal"), Text: "Calls that need the role fail at once.", Harmful: true}
			if strings.HasPrefix(a.Get("principal"), "oidc/") {
				d.Text += " The person keeps the roles of their groups."
			}
			if a.Get("role") == "admin" {
				d.Text, d.Retype = d.Text+" If your own permissions come from this role, you cannot undo this here.", a.Get("principal")
			}
			return d, nil
		},
		Do: func(v *ui.Visit, a url.Values) (ui.Outcome, error) {
			return ui.Outcome{Text: a.Get("principal") + " no longer has the role " + a.Get("role") + "."}, v.Client.UnbindRole(v.Ctx, a.Get("principal"), a.Get("role"))
		},
	})
	catalog.AddAction(ui.Action{
		Name: "token.create", Label: "Create a token", Needs: controls, Do: createToken,
		Ask: func(*ui.Visit, url.Values) (ui.Dialog, error) {
			return ui.Dialog{Title: "Create a token", Text: "Its caller is the principal token/NAME. Tokens with the same name have the same roles.", Fields: []ui.Field{
				{Name: "name", Label: "Name", Required: true},
				{Name: "expires-in", Label: "Valid for", Hint: "such as 90d; empty: until it is deleted"},
			}}, nil
		},
		Command: func(a url.Values) string {
			return shell.Edri("tokens create", cmp.Or(a.Get("name"), "NAME")).Flag("expires-in", a.Get("expires-in")).String()
		},
	})
	catalog.AddAction(ui.Action{
		Name: "token.delete", Label: "Delete", Destructive: true, Needs: controls, Do: deleteToken,
		Ask: func(_ *ui.Visit, a url.Values) (ui.Dialog, error) {
			return ui.Dialog{Title: "Delete token " + a.Get("id"), Text: "Programs that use it are refused at once. You cannot undo this.", Harmful: true, Retype: a.Get("name")}, nil
		},
		Command: func(a url.Values) string { return shell.Edri("tokens rm", a.Get("id")).String() },
	})
}

type accessPage struct {
	Principals []principalRow
	List       ui.ListFrame
	Roles      []roleRow
	Revoked    []client.RevokedKey
	Now        time.Time
}

// principalRow is a caller that has roles or tokens, or uses single sign-on.
type principalRow struct {
	Name   string
	Roles  []string
	Tokens []client.TokenInfo
	Person client.Person
}

// newestToken returns when the principal's last token was made; zero: it has none.
func (r principalRow) newestToken() (made time.Time) {
	for _, t := range r.Tokens {
		if t.Made.After(made) {
			made = t.Made
		}
	}
	return made
}

var principalListing = ui.Listing[principalRow]{
	Noun:      "principal",
	Time:      principalRow.newestToken,
	TimeLabel: "Newest token",
	Columns: []ui.Column[principalRow]{
		ui.ByValue("name", func(r principalRow) string { return r.Name }),
		ui.ByValue("roles", func(r principalRow) string { return strings.Join(r.Roles, " ") }),
		ui.ByTime("token", principalRow.newestToken),
	},
}

type roleRow struct {
	client.Role
	Holders int
}

func loadAccess(v *ui.Visit) (any, error) {
	list, err := v.Client.Access(v.Ctx)
	if err != nil {
		return nil, err
	}
	p := accessPage{Revoked: list.Revoked, Now: time.Now()}
	byName, holders := map[string]principalRow{}, map[string]int{}
	for name, roles := range list.Bindings {
		byName[name] = principalRow{Name: name, Roles: roles}
		for _, role := range roles {
			holders[role]++
		}
	}
	for _, t := range list.Tokens {
		name := "token/" + t.Name
		byName[name] = principalRow{Name: name, Roles: byName[name].Roles, Tokens: append(byName[name].Tokens, t)}
	}
	for _, person := range list.People {
		person.Groups = slices.DeleteFunc(person.Groups, func(group string) bool { return len(list.Bindings["group/"+group]) == 0 })
		byName[person.Principal] = principalRow{Name: person.Principal, Roles: list.Bindings[person.Principal], Person: person}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		if strings.HasPrefix(name, v.Params.Get("prefix")) {
			p.Principals = append(p.Principals, byName[name])
		}
	}
	l := principalListing
	if v.Params.Get("until") != "" {
		l.Keep = func(r principalRow) bool { return len(r.Tokens) > 0 }
	}
	listed := l.Page(v, p.Principals, false)
	p.Principals, p.List = listed.Rows, listed.List
	for _, r := range list.Roles {
		p.Roles = append(p.Roles, roleRow{r, holders[r.Name]})
	}
	return p, nil
}

// toEverybody is the argument of the second dialog, which asks before a role goes to anonymous.
const toEverybody = "everybody"

func bindRole(v *ui.Visit, a url.Values) (ui.Outcome, error) {
	principal := strings.TrimSpace(a.Get("principal"))
	if principal == access.Anonymous && !a.Has(toEverybody) {
		return ui.Outcome{Next: ui.Ask("role.bind", url.Values{"principal": {principal}, "role": {a.Get("role")}, toEverybody: {"1"}})}, nil
	}
	return ui.Outcome{Text: principal + " has the role " + a.Get("role") + "."}, v.Client.BindRole(v.Ctx, principal, a.Get("role"))
}

func askBind(v *ui.Visit, a url.Values) (ui.Dialog, error) {
	if a.Has(toEverybody) {
		return ui.Dialog{Title: "Give the role " + a.Get("role") + " to everybody", Text: explain.AnonymousRole, Harmful: true, Retype: access.Anonymous}, nil
	}
	list, err := v.Client.Access(v.Ctx)
	choice := ui.Field{Name: "role", Label: "Role", Value: "reader"}
	for _, r := range list.Roles {
		choice.Options = append(choice.Options, r.Name)
	}
	return ui.Dialog{Title: "Give a role", Text: "Every caller also has the roles of anonymous.", Fields: []ui.Field{
		{Name: "principal", Label: "Principal", Hint: "token/NAME, client/NAME, cert/NAME, oidc/NAME or anonymous", Value: a.Get("principal"), Required: true},
		choice,
	}}, err
}

func createToken(v *ui.Visit, a url.Values) (ui.Outcome, error) {
	var ends time.Time
	if text := strings.TrimSpace(a.Get("expires-in")); text != "" {
		life, err := event.ParseDuration(text)
		if err != nil || life <= 0 {
			return ui.Outcome{}, event.Errorf(event.CodeInvalid, "valid for %q: must be a duration such as 12h or 90d", text)
		}
		ends = time.Now().Add(life)
	}
	token, err := v.Client.CreateToken(callkey.With(v.Ctx, v.Once), strings.TrimSpace(a.Get("name")), ends)
	if event.CodeOf(err) == event.CodeIDConflict {
		err = event.Errorf(event.CodeExists, "this dialog has already created the token, which cannot be shown again; "+
			"if you have not saved it, delete it and create another")
	}
	return ui.Outcome{Text: "Save this token now. It cannot be shown again.", Data: []byte(token)}, err
}

func deleteToken(v *ui.Visit, a url.Values) (ui.Outcome, error) {
	list, err := v.Client.Access(v.Ctx)
	if err != nil {
		return ui.Outcome{}, err
	}
	for _, t := range list.Tokens {
		if t.ID == a.Get("id") && t.Name == a.Get("name") {
			return ui.Outcome{Text: "Deleted token " + t.ID + "."}, v.Client.DeleteToken(v.Ctx, t)
		}
	}
	return ui.Outcome{}, event.Errorf(event.CodeNotFound, "token %q does not exist", a.Get("id"))
}
