package subscriptionapi

import (
	"net/http"
	"testing"

	"github.com/edri-io/edri/internal/base/abort"
	"github.com/edri-io/edri/internal/worker/foreign"
)

func TestOnlyAGoSDKWithoutEffectKeysIsRefused(t *testing.T) {
	t.Parallel()
	for caller, c := range map[string]struct {
		header  http.Header
		refused bool
	}{
		"curl":          {http.Header{}, false},
		"the Go SDK":    {http.Header{abort.Header: {"true"}, foreign.EffectKeysHeader: {"true"}}, false},
		"an old Go SDK": {http.Header{abort.Header: {"true"}}, true},
	} {
		if err := checkSDK(c.header); (err != nil) != c.refused {
			t.Errorf("%s: got %v, want a refusal: %t", caller, err, c.refused)
		}
	}
}
