package sqldb

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestOtherRightsToReadStopAReadModel(t *testing.T) {
	slow.Test(t)
	f := setup(t, withFile(t))
	ctx := t.Context()
	as := func(name string) *client.Client {
		check(f.client.BindRole(ctx, "token/"+name, name))
		token := must(f.client.CreateToken(ctx, name, time.Time{}))
		c := must(client.New(client.Config{Servers: f.client.Servers(), Token: func(context.Context) (string, error) { return token, nil }}))
		t.Cleanup(func() { check(c.Close()) })
		return c
	}
	grant := func(names ...string) {
		check(f.client.SetRole(ctx, client.Role{Name: "model", Grants: []client.Grant{
			{May: []string{"read"}, Names: map[string][]string{"streams": names}},
		}}))
	}
	f.client = as("admin")
	grant("order/eu")
	f.db.client = as("model")
	check(f.client.UnbindRole(ctx, "anonymous", "admin"))
	script := strings.Replace(model("paid"), "where", "where stream glob 'order/*' and", 1)
	batch := strings.Replace(model("batch"), "from batch)", "from batch) limit 1", 1)
	f.add("order/us", "paid", "1")
	f.add("order/eu", "paid", "2")
	f.add("order/eu", "batch", "1")
	f.want(script, "2")
	f.want(batch, "1")
	grant("order/eu", "user/*")
	f.want(script, "2")

	grant("order/*")
	f.wantCode(script, event.CodeDenied)
	f.wantCode(batch, event.CodeDenied)
	f.want("drop table paid;"+script, "3")

	grant("order/eu")
	f.add("order/us", "paid", "4")
	f.add("order/eu", "paid", "8")
	f.wantCode(script, event.CodeDenied)
	grant("*")
	f.want(script, "15")

	f.onRow = func() { grant("order/eu") }
	f.wantCode("select 1; drop table paid;"+script, event.CodeDenied)

	// The permission is missing when the read starts, and is back before the statement ends.
	grant("*")
	f.onRow = func() {
		grant("order/eu")
		f.onRow = func() { grant("*") }
	}
	f.wantCode("select 1; select stream from events where stream glob 'order/*'", event.CodeDenied)

	// These permissions are too long for a read to require.
	f.onRow = nil
	var names []string
	for i := range 40 {
		names = append(names, fmt.Sprintf("order/%0150d", i))
	}
	grant(names...)
	f.wantWarning("select count(*) from events where stream glob 'order/*'", "exceed 6 kB")
}
