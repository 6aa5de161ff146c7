package engine

import (
	"testing"

	"github.com/edri-io/edri/api/edriv1"
)

func TestAMalformedTraceFailsNoStart(t *testing.T) {
	p, _ := queued(t, nil)
	p.begin(&edriv1.StartRun{Id: "a", Type: "order", Traceparent: "no\ntrace"})
}
