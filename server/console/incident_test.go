package console_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

func TestAnAlarmLinksToItsPage(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	h := open(t)
	h.payWith(1, func(context.Context, int) (int, error) { return 0, workflows.Final(errors.New("declined")) })
	const page = "incident?name=failing-runs"
	if overview := h.await("", "has failed"); !strings.Contains(overview.Body, `href="/console/`+page+`"`) {
		t.Errorf("no link to %s in %s", page, overview.Body)
	}
	h.expect(h.as("oncall").get(page), http.StatusOK, "Failing runs", "edri workflow failures")
	h.expect(h.get("incident?name=unknown"), http.StatusNotFound)
}
