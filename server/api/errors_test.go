package api

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/apierror"
	"github.com/edri-io/edri/server/api/internal/backend"
	"github.com/edri-io/edri/server/api/internal/cloudevents"
)

// Each code is provoked in each protocol. The table of docs/guides/protocols/http-errors.md must have the statuses that arrive.
func TestEveryErrorCodeArrivesAsThePageSays(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	page, err := guide.Text("../../docs/guides/protocols/http.md")
	if err != nil {
		t.Fatal(err)
	}
	if rows := regexp.MustCompile("(?m)^\\| `\\w+` \\| \\d{3} \\| \\d{3} ").FindAll(page, -1); len(rows) != len(event.Codes()) {
		t.Errorf("the table has %d codes, want %d", len(rows), len(event.Codes()))
	}
	f := serve(t, Config{})
	http2 := backend.NewLeaderClient(f.node)
	for _, code := range event.Codes() {
		f.node.with(func() { f.node.refuse = func([]byte) *event.Error { return event.Errorf(code, "no") } })
		route, problemBody := f.postEvent(cloudevents.MediaEvent, "", ceEvent)
		call, callBody := f.do(http.MethodPost, rpcnames.EventsCommitProcedure, map[string]string{"Content-Type": "application/json"}, "{}")
		failure := decodeJSON[struct {
			Code    string
			Details [1]struct{ Debug struct{ Code string } }
		}](t, callBody)
		found := map[string]string{
			"a problem's header": route.Header.Get(apierror.CodeHeader), "a problem": string(decodeJSON[apierror.Problem](t, problemBody).Code),
			"Connect's header": call.Header.Get(apierror.CodeHeader), "Connect's detail": failure.Details[0].Debug.Code,
		}
		for name, protocol := range map[string]connect.ClientOption{"gRPC": connect.WithGRPC(), "gRPC-Web": connect.WithGRPCWeb()} {
			commits := connect.NewClient[edriv1.Commit, edriv1.CommitResult](http2, f.url+rpcnames.EventsCommitProcedure, protocol)
			_, err := commits.CallUnary(testContext(t), connect.NewRequest(&edriv1.Commit{}))
			var e *connect.Error
			if !errors.As(err, &e) {
				t.Fatalf("%s over %s: got %v", code, name, err)
			}
			found[name+"'s trailer"] = e.Meta().Get(apierror.CodeHeader)
			found[name+"'s message"], _, _ = strings.Cut(e.Message(), ":")
		}
		for place, got := range found {
			if got != string(code) {
				t.Errorf("%s has %q, want %q", place, got, code)
			}
		}
		retry := "no"
		switch route.StatusCode {
		case http.StatusServiceUnavailable:
			retry = "yes"
		case http.StatusGatewayTimeout, http.StatusInternalServerError:
			retry = "if safe"
		}
		row := fmt.Sprintf("| `%s` | %d | %d | %s | %s |", code, route.StatusCode, call.StatusCode, failure.Code, retry)
		if !strings.Contains(string(page), row) {
			t.Errorf("the table lacks %s", row)
		}
	}
}
