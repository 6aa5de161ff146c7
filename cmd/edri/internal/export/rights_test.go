package export

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// beforeCall passes the path of each call to a function.
type beforeCall struct {
	*http.Transport
	do func(path string)
}

func (b beforeCall) RoundTrip(r *http.Request) (*http.Response, error) {
	b.do(r.URL.Path)
	return b.Transport.RoundTrip(r)
}

func TestAPermissionThatIsRevokedOnlyDuringReadsStopsAnExport(t *testing.T) {
	slow.Test(t)
	l := setup(t)
	check(l.BindRole(l.ctx, "token/admin", "admin"))
	admin := l.connect(l.Servers()[0], must(l.CreateToken(l.ctx, "admin", time.Time{})))
	grant := func(streams string) {
		check(admin.SetRole(l.ctx, client.Role{Name: "lake", Grants: []client.Grant{
			{May: []string{"read"}, Names: map[string][]string{"streams": {streams}, "keys": {"default/*"}, "workflows": {"pay"}}},
		}}))
	}
	grant("order/*")
	check(admin.BindRole(l.ctx, "token/lake", "lake"))
	token := must(admin.CreateToken(l.ctx, "lake", time.Time{}))
	check(admin.UnbindRole(l.ctx, "anonymous", "admin"))
	admin.append("order/us/1", 1, 1)

	var duringReads string
	transport := beforeCall{&http.Transport{}, func(path string) {
		if strings.HasSuffix(path, "/Read") {
			grant(duringReads)
		} else {
			grant("order/*")
		}
	}}
	defer transport.CloseIdleConnections()
	l.Client = must(client.New(client.Config{
		Servers: l.Servers(), HTTPClient: &http.Client{Transport: transport},
		Token: func(context.Context) (string, error) { return token, nil },
	}))
	defer l.Client.Close()
	for _, q := range []client.Query{{}, {StreamPrefix: "order/"}, {Stream: "order/us/1"}} {
		l = l.empty()
		duringReads = "order/eu/*"
		if err := l.export(Config{Query: q}); event.CodeOf(err) != event.CodeDenied {
			t.Errorf("streams %q: got %v, want denied", q.Stream+q.StreamPrefix, err)
		}
		duringReads = "order/*"
		l.wantExport(Config{Query: q}, nil)
		if len(l.exported()) != 1 {
			t.Errorf("exported %v, want 1 event", l.exported())
		}
	}
}

func TestAnExportWarnsOfPermissionsThatAreTooLongToRequire(t *testing.T) {
	slow.Test(t)
	l := setup(t)
	check(l.BindRole(l.ctx, "token/admin", "admin"))
	admin := l.connect(l.Servers()[0], must(l.CreateToken(l.ctx, "admin", time.Time{})))
	check(admin.UnbindRole(l.ctx, "anonymous", "admin"))
	for want, count := range []int{30, 40} {
		var names []string
		for i := range count {
			names = append(names, fmt.Sprintf("order/%0150d", i))
		}
		check(admin.SetRole(l.ctx, client.Role{Name: "lake", Grants: []client.Grant{
			{May: []string{"read"}, Names: map[string][]string{"streams": names}},
		}}))
		check(admin.BindRole(l.ctx, "anonymous", "lake"))
		got := 0
		l.empty().wantExport(Config{Warn: func(text string) { got += strings.Count(text, "exceed 6 kB") }}, nil)
		if got != want {
			t.Errorf("%d names: got %d warnings, want %d", count, got, want)
		}
	}
}
