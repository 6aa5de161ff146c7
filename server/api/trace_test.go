package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/cloudevents"
)

func TestANodeWithoutTracesIgnoresTheHeadersOfATrace(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	for _, call := range []struct{ path, contentType, body string }{
		{"/v1/events", cloudevents.MediaEvent, ceEvent},
		{"/v1/events", jsonType, "7"}, // binary mode
		{rpcnames.EventsCommitProcedure, jsonType, commitJSON("3", "")},
	} {
		header := map[string]string{
			"Content-Type": call.contentType, "Ce-Specversion": "1.0", "Ce-Id": "2", "Ce-Source": "/s", "Ce-Type": "t",
			"Traceparent": "00-0123456789abcdef0123456789abcdef-1111111111111111-01", "Tracestate": "shop=7",
		}
		if response, body := f.do("POST", call.path, header, call.body); response.StatusCode != http.StatusOK {
			t.Fatalf("got %d %s", response.StatusCode, body)
		}
	}
	if _, body := f.do("GET", "/v1/events", nil, ""); strings.Count(body, `"specversion"`) != 3 || strings.Contains(body, "trace") {
		t.Errorf("got %s, want three events without a trace", body)
	}
}
