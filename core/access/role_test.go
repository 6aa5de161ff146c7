package access

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

var billing = Role{Name: "billing", Grants: []Grant{
	{May: []core.Verb{core.Append, core.Read}, Names: map[core.Object][]string{core.Streams: {"invoices/*"}, core.Sources: {"/billing"}}},
	{May: []core.Verb{core.Consume}, Names: map[core.Object][]string{core.Subscriptions: {"billing"}}},
	{May: []core.Verb{core.Read, core.Write}, Names: map[core.Object][]string{core.Keys: {"prices/*"}}},
	{May: []core.Verb{core.Work, core.Start, core.Signal}, Names: map[core.Object][]string{core.Workflows: {"fulfil"}}},
}}

// may reports whether a principal has a right, and the edition.
func (n *node) may(principal string, verb core.Verb, object core.Object, name string) bool {
	rights, _ := n.rights.Of(principal)
	return rights.Allows(core.Right{Verb: verb, Object: object, Name: name})
}

func (n *node) edition() uint64 {
	_, edition := n.rights.Of(Anonymous)
	if got := n.core.Meta().Editions[core.Rights]; got != edition {
		n.Errorf("the node knows edition %d, apply has %d", edition, got)
	}
	return edition
}

func TestAClusterIsOpenUntilAnonymousHasNoRole(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	for _, principal := range []string{Anonymous, FirstUser, Local, "token/any"} {
		if rights, edition := n.rights.Of(principal); !rights.Everything() || edition != 0 {
			t.Errorf("%s may do everything: %v, in edition %d", principal, rights.Everything(), edition)
		}
	}
	exists := func(role string) error {
		v := n.core.View()
		defer v.Close()
		return CheckRole(v, role)
	}
	n.wantCode(exists("billing"), event.CodeNotFound)
	n.must(SetRole(t.Context(), n, billing))
	n.must(exists("billing"))
	n.must(exists(Reader))
	n.must(Bind(t.Context(), n, "token/ann", "billing"))
	if edition := n.edition(); edition != 0 {
		t.Errorf("new rights made edition %d", edition)
	}
	op, body := StartClosed()
	n.must(n.Propose(t.Context(), op, body))
	check := func() {
		t.Helper()
		if edition := n.edition(); edition != 1 {
			t.Errorf("the edition is %d, want 1", edition)
		}
		for _, tc := range []struct {
			principal string
			verb      core.Verb
			object    core.Object
			name      string
			want      bool
		}{
			{Local, core.Control, core.Cluster, core.PartMembers, true},
			{FirstUser, core.Control, core.Cluster, core.PartMembers, true},
			{Anonymous, core.Read, core.Streams, "invoices/1", false},
			{"token/bob", core.Read, core.Streams, "invoices/1", false},
			{"token/ann", core.Read, core.Streams, "invoices/1", true},
			{"token/ann", core.Read, core.Streams, "orders/1", false},
			{"token/ann", core.Append, core.Sources, "/billing", true},
			{"token/ann", core.Append, core.Sources, "/shop", false},
			{"token/ann", core.Work, core.Workflows, "fulfil", true},
			{"token/ann", core.Control, core.Workflows, "fulfil", false},
		} {
			if got := n.may(tc.principal, tc.verb, tc.object, tc.name); got != tc.want {
				t.Errorf("%s may %s %s %s: %v, want %v", tc.principal, tc.verb, tc.object, tc.name, got, tc.want)
			}
		}
	}
	check()
	n.reopen()
	check()
	// Everyone has the rights of anonymous.
	n.must(Bind(t.Context(), n, Anonymous, Reader))
	if !n.may("token/ann", core.Read, core.Streams, "orders/1") || !n.may("token/bob", core.Read, core.Streams, "orders/1") {
		t.Error("a credential takes rights of anonymous away")
	}
}

func TestEachLossOfRightsBeginsAnEdition(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	ctx, token := t.Context(), Token{Hash: HashToken("edri_x"), Name: "ann"}
	for i, step := range []struct {
		what string
		do   func() error
		new  uint64
	}{
		{"make a role", func() error { return SetRole(ctx, n, billing) }, 0},
		{"bind it", func() error { return Bind(ctx, n, "token/ann", "billing") }, 0},
		{"bind it again", func() error { return Bind(ctx, n, "token/ann", "billing") }, 0},
		{"make a token", func() error { return AddToken(ctx, n, token) }, 0},
		{"change the role", func() error { return SetRole(ctx, n, Role{Name: "billing"}) }, 1},
		{"unbind it", func() error { return Unbind(ctx, n, "token/ann", "billing") }, 1},
		{"delete it", func() error { return DeleteRole(ctx, n, "billing") }, 1},
		{"delete the token", func() error { return DeleteToken(ctx, n, token.Hash) }, 1},
		{"revoke a key", func() error { return Revoke(ctx, n, Key{1}, "") }, 1},
		{"restore it", func() error { return Restore(ctx, n, Key{1}) }, 0},
	} {
		before := n.edition()
		n.must(step.do())
		if got := n.edition() - before; got != step.new {
			t.Errorf("step %d, %s, makes %d editions, want %d", i, step.what, got, step.new)
		}
	}
}

func TestRolesAndBindingsAreListed(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	ctx := t.Context()
	n.must(SetRole(ctx, n, billing))
	n.must(SetRole(ctx, n, Role{Name: "a"}))
	n.must(Bind(ctx, n, "oidc/bob", "billing"))
	n.must(Bind(ctx, n, "oidc/bob", Admin))
	n.must(Unbind(ctx, n, Anonymous, Admin))
	n.wantCode(Unbind(ctx, n, Anonymous, Admin), event.CodeNotFound)
	n.wantCode(DeleteRole(ctx, n, "billing"), event.CodeInvalid)
	n.wantCode(DeleteRole(ctx, n, "none"), event.CodeNotFound)
	v := n.core.View()
	defer v.Close()
	roles, err := Roles(v)
	if want := []Role{{Name: "a"}, billing}; err != nil || !reflect.DeepEqual(roles, want) {
		t.Errorf("roles are %v, %v, want %v", roles, err, want)
	}
	bindings, err := Bindings(v)
	if want := []Binding{{FirstUser, []string{Admin}}, {"oidc/bob", []string{Admin, "billing"}}}; err != nil || !reflect.DeepEqual(bindings, want) {
		t.Errorf("bindings are %v, %v, want %v", bindings, err, want)
	}
}

func TestMistakesInRolesAndBindingsAreRefused(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	grant := func(verb core.Verb, object core.Object, names ...string) Role {
		return Role{Name: "r", Grants: []Grant{{[]core.Verb{verb}, map[core.Object][]string{object: names}}}}
	}
	for want, r := range map[string]Role{
		"name of a role":         {},
		"ready-made":             {Name: Admin},
		"allows nothing on":      grant(core.Consume, core.Streams, "*"),
		"there are no rights to": grant(core.Read, "tables", "*"),
		"has no names":           grant(core.Read, core.Streams),
		"more than one *":        grant(core.Read, core.Streams, "a**"),
		"has no verbs":           {Name: "r", Grants: []Grant{{}}},
		"needs names":            {Name: "r", Grants: []Grant{{[]core.Verb{core.Read, core.Consume}, map[core.Object][]string{core.Streams: {"*"}}}}},
		"a limit of more":        {Name: "r", Limit: Limit{Bytes: 1 << 60}},
		"grants of a role":       grant(core.Read, core.Streams, slices.Repeat([]string{strings.Repeat("n", 200)}, 400)...),
	} {
		if err := SetRole(t.Context(), n, r); event.AsError(err) == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
	for _, principal := range []string{"", "ann", "user/ann", Local} {
		n.wantCode(Bind(t.Context(), n, principal, Admin), event.CodeInvalid)
	}
	for i := range MaxRolesPrincipal {
		n.must(SetRole(t.Context(), n, Role{Name: string(rune('A' + i))}))
		n.must(Bind(t.Context(), n, "token/ann", string(rune('A'+i))))
	}
	n.wantCode(Bind(t.Context(), n, "token/ann", Admin), event.CodeQuotaExceeded)
}

func TestReadyMadeRoles(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	ask := func(verb core.Verb, object core.Object, name string) core.Right {
		return core.Right{Verb: verb, Object: object, Name: name}
	}
	for _, tc := range []struct {
		right core.Right
		roles string // that have it, beside admin
	}{
		{ask(core.Read, core.Streams, "a"), "link oncall reader worker writer"},
		{ask(core.Read, core.Streams, "kv/b"), "reader worker writer"},
		{ask(core.Read, core.Streams, "edri/audit"), ""},
		{ask(core.Append, core.Streams, "a"), "link worker writer"},
		{ask(core.Append, core.Sources, "a"), "link worker writer"},
		{ask(core.Write, core.Keys, "b/k"), "worker writer"},
		{ask(core.Start, core.Workflows, "w"), "worker writer"},
		{ask(core.Consume, core.Subscriptions, "s"), "worker"},
		{ask(core.Work, core.Workflows, "w"), "worker"},
		{ask(core.Connect, core.Links, "l"), "link"},
		{ask(core.Define, core.Links, "l"), ""},
		{ask(core.Read, core.Cluster, core.PartStatus), "backup link oncall operator reader worker writer"},
		{ask(core.Read, core.Cluster, core.PartBackup), "backup"},
		{ask(core.Control, core.Cluster, core.PartMembers), "operator"},
		{ask(core.Control, core.Cluster, core.PartAccess), ""},
	} {
		var have []string
		for _, r := range ReadyMade() {
			rights, _ := n.rights.OfRole(r.Name)
			if r.Name == Admin && !rights.Allows(tc.right) {
				t.Errorf("admin may not %v", tc.right)
			} else if r.Name != Admin && rights.Allows(tc.right) {
				have = append(have, r.Name)
			}
		}
		if got := strings.Join(have, " "); got != tc.roles {
			t.Errorf("%v have the right to %v, want %v", got, tc.right, tc.roles)
		}
	}
	if rights, _ := n.rights.OfRole("none"); rights.Everything() || rights.Allows(ask(core.Read, core.Streams, "a")) {
		t.Error("a role that does not exist allows something")
	}
}

func FuzzRoleOps(f *testing.F) {
	f.Add((&roleOp{name: "r", grants: encodeGrants(billing.Grants), delete: true}).encode())
	f.Add((&bindOp{principal: "token/ann", role: "r", unbind: true}).encode())
	f.Add((&tokenOp{hash: make([]byte, 32), name: "ann", ends: 5}).encode())
	f.Add(encodeGrants(billing.Grants))
	f.Fuzz(func(t *testing.T, b []byte) {
		if o, err := decodeRole(b); err == nil {
			if again, err := decodeRole(o.encode()); err != nil || !reflect.DeepEqual(again, o) && len(o.grants) > 0 {
				t.Errorf("%x is %v, and again %v, %v", b, o, again, err)
			}
		}
		if o, err := decodeBind(b); err == nil {
			if again, err := decodeBind(o.encode()); err != nil || again != o {
				t.Errorf("%x is %v, and again %v, %v", b, o, again, err)
			}
		}
		if o, err := decodeToken(b); err == nil {
			if again, err := decodeToken(o.encode()); err != nil || !reflect.DeepEqual(again, o) {
				t.Errorf("%x is %v, and again %v, %v", b, o, again, err)
			}
		}
		if grants, err := decodeGrants(b); err == nil {
			compile(grants)
			if again, err := decodeGrants(encodeGrants(grants)); err != nil || len(again) != len(grants) {
				t.Errorf("%x is %v, and again %v, %v", b, grants, again, err)
			}
		}
		_, _ = parseBinding(b)
		_, _, _ = parseRole(b)
		if limit, err := decodeLimit(b); err == nil {
			if again, err := decodeLimit(appendLimit(nil, limit)); err != nil || again != limit {
				t.Errorf("%x is %v, and again %v, %v", b, limit, again, err)
			}
		}
		_, _ = parseToken(nil, b)
		_, _ = parseRevoked(nil, b)
	})
}
