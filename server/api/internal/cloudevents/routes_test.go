package cloudevents

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/server/api/internal/backend"
)

func TestRoutesAreTimedWithoutAllocation(t *testing.T) {
	m, err := backend.NewMetrics(nil)
	if err != nil {
		t.Fatal(err)
	}
	handle := timed(m, "POST /v1/events", func(http.ResponseWriter, *http.Request) {})
	r := httptest.NewRequest(http.MethodPost, "/v1/events?stream=s", nil)
	if got := testing.AllocsPerRun(100, func() { handle(nil, r) }); got != 0 {
		t.Errorf("%v allocations, want none", got)
	}
}

func TestThePageHasEveryParameterOfReads(t *testing.T) {
	t.Parallel()
	page, err := guide.Text("../../../../docs/guides/protocols/http.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range readParameters {
		if !regexp.MustCompile("(?m)^\\| [^|]*`" + name + "[`=]").Match(page) {
			t.Errorf("no row has %s", name)
		}
	}
}
