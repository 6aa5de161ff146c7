package access

import (
	"strings"
	"testing"

	"github.com/edri-io/edri/core"
)

func TestAPatternOfURLsCannotEndWithinAHost(t *testing.T) {
	t.Parallel()
	for valid, patterns := range map[bool]string{
		true: "* https://* https://a.example https://a.example/* https://a.example/hooks* https://a.example?key=* " +
			"http://10.0.0.7:* http://[fd12::1]:80* http://[fd12::1]/*",
		false: "https://a.example* http://10.0.0.* http://[fd12:* https://*.example/* https://a.example@* https://u:p@a.example* a.example/* http* ftp://a.example/*",
	} {
		for _, pattern := range strings.Fields(patterns) {
			r := Role{Name: "r", Grants: []Grant{{[]core.Verb{core.Push}, map[core.Object][]string{core.URLs: {pattern}}}}}
			if err := r.Check(); valid != (err == nil) {
				t.Errorf("%s: got %v, want valid: %v", pattern, err, valid)
			}
		}
	}
}
