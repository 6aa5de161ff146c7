package server

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/edri-io/edri/access"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestAWarningQuotesOnlyEventsThatTheCallerMayRead(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.role("ann", "read streams open", "read subscriptions *")
	const where = `data.total > 1`
	g.subscribeWhere("large", where, nil)
	g.emit("order.placed", `{"total":"secret"}`)
	await(g.ctx, t, "the warning", func() bool { return len(g.info("large").Warnings) > 0 })
	check := func(what, answer string, quotes bool) {
		t.Helper()
		if !strings.Contains(answer, "could not be compared in 1 event") || strings.Contains(answer, "secret") != quotes {
			t.Errorf("%s: got %s; want a warning, with its value: %t", what, answer, quotes)
		}
	}
	read := func(as string) string {
		_, body := g.send(g.ctx, as, http.MethodGet, "/v1/events?cursors=true&where="+url.QueryEscape(where), "", nil)
		return body
	}
	check("read", read(access.Admin), true)
	if got := read("ann"); strings.Contains(got, "where_warnings") {
		t.Errorf("a read of hidden events warns: %s", got)
	}
	check("status", g.must(access.Admin, "Subscriptions/Get", `{"name":"large"}`), true)
	check("status without the right", g.must("ann", "Subscriptions/List", `{}`), false)
	g.must(access.Admin, "Cluster/PurgeStream", `{"stream":"orders","before":2}`)
	if len(g.read(access.Admin, client.Query{Stream: "orders"})) != 0 {
		t.Fatal("the event is not purged")
	}
	check("status after a purge", g.must(access.Admin, "Subscriptions/Get", `{"name":"large"}`), false)
}
