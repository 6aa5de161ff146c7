package integration

import (
	"strings"
	"testing"
)

// The first event's effects exceed the node's limit. The consumer ends only at the second.
func (d sdkDriver) outlivesOversizedEffects(t *testing.T) {
	url := start(t, 1, "--max-commit-bytes", "64KiB", "--max-event-bytes", "32KiB").URLs()[0]
	for _, typ := range []string{"first", "last"} {
		edri(t, url, nil, "events", "append", "--stream", "in", "--type", typ)
	}
	d.with("EDRI_URL="+url).call(t, "oversize", "in")
	if got := edri(t, url, nil, "subscriptions", "dead", "in", "-o", "json"); !strings.Contains(got.stdout, "too_large") {
		t.Errorf("got %+v, want a dead letter with too_large", got)
	}
}
