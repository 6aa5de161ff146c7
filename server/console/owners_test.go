package console_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

func TestAnOwnerIsShownAndErased(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.append("customer/c-3", "signed.up", `{}`)
	h.append("customer/c-30", "signed.up", `{}`)
	const page = "owners?name=customer/c-3"
	h.expect(h.get("owners"), http.StatusOK, "Name an owner")
	h.expect(h.get("owners?name=customer"), http.StatusOK, "at least two segments")
	h.expect(h.get(page), http.StatusOK, "1, with 1 event", "earlier backup files")

	reader := h.as("reader")
	h.expect(reader.get(page), http.StatusForbidden)
	h.expect(reader.do("owner.erase", "name", "customer/c-3", "retype", "customer/c-3"), http.StatusForbidden)
	if strings.Contains(reader.get("streams").Body, `href="/console/owners"`) {
		t.Error("a reader's menu has the owners")
	}

	h.expect(h.do("owner.erase", "name", "customer/c-3", "retype", "customer/c-3", "open-runs", "cancel"), http.StatusOK, "has started")
	h.expect(h.await(page, "Receipt"), http.StatusOK, "0, with 0 events", "1, with 1 event", "Raft logs of all nodes")
	h.expect(h.get("owners?name=customer/c-30"), http.StatusOK, "1, with 1 event")
}
