package gateway

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/edri-io/edri/internal/base/defaults"
)

func TestASiteDeclaresItsDefaults(t *testing.T) {
	t.Parallel()
	siteWith := func(line string) (*Site, error) {
		return load(fstest.MapFS{siteFile: {Data: []byte("routes: {POST /: {notify: signed}}\n" + line)}})
	}
	for line, want := range map[string]defaults.Version{
		"": defaults.Undeclared, `defaults: "0.6"`: defaults.V06, `defaults: "0.7"`: defaults.V07, "defaults: 0.7": defaults.V07,
	} {
		site, err := siteWith(line)
		if err != nil {
			t.Fatal(err)
		}
		if site.defaults != want {
			t.Errorf("%s: got %q, want %q", line, site.defaults, want)
		}
	}
	for _, line := range []string{`defaults: "0.99"`, "defaults: 0.70", "defaults:"} {
		if _, err := siteWith(line); err == nil || !strings.Contains(err.Error(), "site.yaml:2:") {
			t.Errorf("%s: got %v, want a fault of that line", line, err)
		}
	}
}
