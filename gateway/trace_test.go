package gateway_test

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

func trace(t *testing.T, s *shop) {
	const parent = "00-0123456789abcdef0123456789abcdef-1122334455667788-01"
	for header, want := range map[string]int{
		parent:                              2, // the request and its response
		"01" + parent[2:] + "-xy":           2,
		parent + "-xy":                      0,
		"ff" + parent[2:]:                   0,
		strings.ToUpper(parent):             0,
		parent[:36] + "0000000000000000-01": 0,
	} {
		s.do(t, "POST", "/quote", "", "traceparent", header, "tracestate", "shop=7").want(t, 200)
		got := 0
		for e, err := range s.cluster.Read(t.Context(), client.Query{TypePrefix: "order.quote", Consistency: client.Linearizable}) {
			if err != nil {
				t.Fatal(err)
			}
			if e.Extensions[event.AttrTraceParent].String() == header && e.Extensions[event.AttrTraceState].String() == "shop=7" {
				got++
			}
		}
		if got != want {
			t.Errorf("%d events have the trace %s, want %d", got, header, want)
		}
	}
}
