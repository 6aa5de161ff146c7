package console_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

func TestRunsAreFoundByAnAttributeAndByAPlainID(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	declared := map[string]workflows.AttributeType{"customer": workflows.TypeString, "invoice": workflows.TypeNumber}
	h.must(h.client.Define(t.Context(), workflows.Definition{Name: "order", Version: 1, Attributes: declared}))
	for i, customer := range append([]string{`Ann "A"`, "bob", "bob"}, strings.Fields(strings.Repeat("many ", 11))...) {
		attributes := map[string]any{"customer": customer, "invoice": 9000 + i}
		_, _, err := h.client.StartRun(t.Context(), workflows.Start{Type: "order", ID: fmt.Sprint("o-", i), Attributes: attributes})
		h.must(err)
	}
	for text, id := range map[string]string{`Ann "A"`: "o-0", "9002": "o-2"} {
		if to := h.get("find?q=" + url.QueryEscape(text)).Header.Get("Location"); !strings.HasPrefix(to, "/console/run?id="+id+"&") {
			t.Errorf("%s leads to %q, want the run %s", text, to, id)
		}
	}
	h.append("bob", "customer.joined", "{}") // a stream with that name does not hide the runs
	h.expect(h.get("find?q=bob"), http.StatusOK, "stream bob", `run o-1 customer = "bob"`, "run o-2")
	h.expect(h.follow(h.get("find?q=many"), "runs with customer = &#34;many&#34;"), http.StatusOK, "11 all")

	for filter, want := range map[string]string{"o-1": "o-1", fmt.Sprint(" o-2/", h.run("o-2").Number): "o-2", "invoice=9003": "o-3", "o": ""} {
		h.expectRows(h.get("runs?type=order&filter="+url.QueryEscape(filter)), `o-\d+`, want)
	}
	h.expect(h.get("runs?filter=status+failed"), http.StatusOK, "not valid")
}
