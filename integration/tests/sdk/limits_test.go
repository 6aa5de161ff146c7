package sdk_test

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/harness"
)

// The first event's effects exceed the node's limit. The consumer ends only at the second.
func (d sdkDriver) outlivesOversizedEffects(t *testing.T) {
	url := harness.Start(t, 1, "--max-commit-bytes", "64KiB", "--max-event-bytes", "32KiB").URLs()[0]
	for _, typ := range []string{"first", "last"} {
		harness.Edri(t, url, nil, "events", "append", "--stream", "in", "--type", typ)
	}
	d.with("EDRI_URL="+url).call(t, "oversize", "in")
	if got := harness.Edri(t, url, nil, "subscriptions", "dead", "in", "-o", "json"); !strings.Contains(got.Stdout, "too_large") {
		t.Errorf("got %+v, want a dead letter with too_large", got)
	}
}
