package sitedef

import (
	"testing"
	"testing/fstest"

	"github.com/edri-io/edri/internal/base/defaults"
)

func TestASiteDeclaresItsDefaults(t *testing.T) {
	t.Parallel()
	siteWith := func(line string) (*Site, Faults) {
		return Load(fstest.MapFS{SiteFile: {Data: []byte("routes: {POST /: {notify: signed}}\n" + line)}})
	}
	for line, want := range map[string]defaults.Version{
		"": defaults.Undeclared, `defaults: "0.6"`: defaults.V06, `defaults: "0.7"`: defaults.V07, "defaults: 0.7": defaults.V07,
	} {
		site, faults := siteWith(line)
		if faults != nil {
			t.Fatal(faults)
		}
		if site.Defaults != want {
			t.Errorf("%s: got %q, want %q", line, site.Defaults, want)
		}
	}
	for _, line := range []string{`defaults: "0.99"`, "defaults: 0.70", "defaults:"} {
		if _, faults := siteWith(line); len(faults) == 0 || faults[0].File != "site.yaml" || faults[0].Line != 2 {
			t.Errorf("%s: got %v, want a fault of that line", line, faults)
		}
	}
}
