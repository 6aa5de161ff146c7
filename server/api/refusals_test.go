package api

import (
	"bytes"
	"log/slog"
	"maps"
	"net/http"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/core"
)

func TestRefusedRequestsAreCounted(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	registry, log := prometheus.NewRegistry(), &bytes.Buffer{}
	refusals, err := NewRefusals(registry, slog.New(slog.NewTextHandler(log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	rights := grantedTo("ann", core.Right{Verb: core.Read, Object: core.Streams, Name: "a"})
	url := listen(t, Identify(rights, refusals, f.service.handler()))
	f.url = url
	ask := func(method, path, token, body string) {
		t.Helper()
		f.do(method, path, map[string]string{"Authorization": "Bearer " + token, "Content-Type": "application/json"}, body)
	}
	ask(http.MethodPost, "/edri.v1.Cluster/Erase", "ann", "{}")
	ask(http.MethodGet, "/v1/events/1", "wrong-token", "")
	ask(http.MethodPost, "/edri.v1.Cluster/Erase", "ann", "{}")
	ask(http.MethodGet, "/v1/events?stream=a", "ann", "")
	families, err := registry.Gather()
	if err != nil || len(families) != 2 || families[1].GetName() != "edri_api_refused_total" {
		t.Fatalf("metrics: %v, %v", families, err)
	}
	got := map[string]float64{}
	for _, m := range families[1].Metric {
		got[m.Label[0].GetValue()] = m.Counter.GetValue()
	}
	if want := map[string]float64{"denied": 2, "unauthenticated": 1}; !maps.Equal(got, want) {
		t.Errorf("refusals are %v, want %v", got, want)
	}
	for _, want := range []string{"principal=ann path=/edri.v1.Cluster/Erase code=denied", "lacks the right {may: [control], cluster: ", "principal=anonymous path=/v1/events/1 code=unauthenticated"} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("the log lacks %q:\n%s", want, log)
		}
	}
	if strings.Contains(log.String(), "wrong-token") {
		t.Errorf("the log has a token:\n%s", log)
	}
}
