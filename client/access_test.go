package client_test

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/servertest"
)

func TestRolesTokensAndRevokedKeysOfANode(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx := t.Context()
	c, err := client.New(client.Config{Servers: []string{servertest.Node(t, nil)}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	list := func() client.AccessList {
		t.Helper()
		list, err := c.Access(ctx)
		must(err)
		return list
	}
	billing := client.Role{Name: "billing", Grants: []client.Grant{
		{May: []string{"append", "read"}, Names: map[string][]string{"streams": {"invoices/*"}, "sources": {"/billing"}}},
		{May: []string{"work"}, Names: map[string][]string{"workflows": {"fulfil"}}},
	}}
	must(c.SetRole(ctx, billing))
	must(c.BindRole(ctx, "token/billing", "billing"))
	must(c.UnbindRole(ctx, "client/admin", "admin"))
	token, err := c.CreateToken(ctx, "billing", time.Now().Add(time.Hour))
	must(err)
	if !strings.HasPrefix(token, "edri_") || len(token) != 48 {
		t.Errorf("the token is %q", token)
	}
	must(c.RevokeKey(ctx, [32]byte{1}, "stolen"))

	got := list()
	if last := got.Roles[len(got.Roles)-1]; !reflect.DeepEqual(last, billing) || !got.Roles[0].ReadyMade {
		t.Errorf("roles are %+v", got.Roles)
	}
	if want := map[string][]string{"token/billing": {"billing"}, "anonymous": {"admin"}}; !reflect.DeepEqual(got.Bindings, want) {
		t.Errorf("bindings are %v, want %v", got.Bindings, want)
	}
	if len(got.Tokens) != 1 || got.Tokens[0].Name != "billing" || time.Until(got.Tokens[0].Ends) > time.Hour || got.Tokens[0].Ends.IsZero() {
		t.Fatalf("tokens are %+v", got.Tokens)
	}
	if len(got.Revoked) != 1 || got.Revoked[0].Key != [32]byte{1} || got.Revoked[0].Name != "stolen" || time.Since(got.Revoked[0].At) > time.Hour {
		t.Errorf("revoked keys are %+v", got.Revoked)
	}

	if err := c.DeleteRole(ctx, "billing"); event.CodeOf(err) != event.CodeInvalid {
		t.Errorf("deleting a role that somebody has got %v", err)
	}
	must(c.UnbindRole(ctx, "token/billing", "billing"))
	must(c.DeleteRole(ctx, "billing"))
	must(c.DeleteToken(ctx, got.Tokens[0]))
	must(c.RestoreKey(ctx, [32]byte{1}))
	if err := c.RestoreKey(ctx, [32]byte{1}); event.CodeOf(err) != event.CodeNotFound {
		t.Errorf("restoring a key that is not revoked got %v", err)
	}
	if got := list(); len(got.Tokens) != 0 || len(got.Revoked) != 0 || !got.Roles[len(got.Roles)-1].ReadyMade {
		t.Errorf("what was deleted is listed: %+v", got)
	}
}
