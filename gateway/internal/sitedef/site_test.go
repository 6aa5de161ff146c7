package sitedef

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestTheKeyDefaultsIsChecked(t *testing.T) {
	t.Parallel()
	siteWith := func(line string) Faults {
		_, faults := Load(fstest.MapFS{SiteFile: {Data: []byte("routes: {POST /: {notify: signed}}\n" + line)}})
		return faults
	}
	for _, line := range []string{"", `defaults: "0.7"`, "defaults: 0.7", `defaults: "0.8"`} {
		if faults := siteWith(line); faults != nil {
			t.Errorf("%s: got %v", line, faults)
		}
	}
	for line, want := range map[string]string{
		`defaults: "0.6"`: "remove the option", `defaults: "0.99"`: "upgrade edri", "defaults: 0.70": "upgrade edri", "defaults:": "",
	} {
		faults := siteWith(line)
		if len(faults) == 0 || faults[0].File != "site.yaml" || faults[0].Line != 2 || !strings.Contains(faults[0].Text, want) {
			t.Errorf("%s: got %v, want a fault of that line with %q", line, faults, want)
		}
	}
}
