package server

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestAWarningQuotesOnlyEventsThatTheCallerMayRead(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.role("ann", "read streams open", "read subscriptions *")
	const where = `data.total > 1`
	g.subscribeWhere("large", where, nil)
	g.emit("order.placed", `{"total":"secret 1"}`)
	await(g.ctx, t, "the warning", func() bool { return len(g.info("large").Warnings) > 0 })
	check := func(what, answer string, quotes bool) {
		t.Helper()
		if !strings.Contains(answer, "could not be compared in ") || strings.Contains(answer, "secret") != quotes {
			t.Errorf("%s: got %s; want a warning, with its value: %t", what, answer, quotes)
		}
	}
	read := func(as string) string {
		_, body := g.send(g.ctx, as, http.MethodGet, "/v1/events?cursors=true&where="+url.QueryEscape(where), "", nil)
		return body
	}
	check("read", read(access.Admin), true)
	if got := read("ann"); strings.Contains(got, "compared") {
		t.Errorf("a read of hidden events tells of them: %s", got)
	}
	const create = `{"name":"other","config":{"where":"data.total > 1"}}`
	if _, got := g.ask(access.Admin, "Subscriptions/Create", create); !strings.Contains(got, "secret") {
		t.Errorf("a new subscription that misreads an event: got %s", got)
	}
	g.role("bob", "define subscriptions *")
	if _, got := g.ask("bob", "Subscriptions/Create", create); strings.Contains(got, "compared") {
		t.Errorf("a new subscription tells of hidden events: %s", got)
	}
	check("status", g.must(access.Admin, "Subscriptions/Get", `{"name":"large"}`), true)
	check("status without the right", g.must("ann", "Subscriptions/List", `{}`), false)
	g.must(access.Admin, "Cluster/PurgeStream", `{"stream":"orders","before":2}`)
	if len(g.read(access.Admin, client.Query{Stream: "orders"})) != 0 {
		t.Fatal("the event is not purged")
	}
	check("status after a purge", g.must(access.Admin, "Subscriptions/Get", `{"name":"large"}`), false)
}
