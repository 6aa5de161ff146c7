package login

import (
	"strings"
	"testing"
	"time"
)

func TestGroupsAreReadOnlyFromTheConfiguredClaim(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		claim  string
		groups any
		issued time.Time
		want   string
	}{
		{"groups", []any{"b", "a", "b", "", "line\nbreak"}, noon, "a,b"},
		{"groups", "Domain Users", noon, "Domain Users"},
		{"groups", nil, noon, ""},
		{"roles", "a", noon, ""},
		{"", "a", time.Time{}, ""},
		{"groups", []any{1.0}, noon, "refused"},
		{"groups", "a", time.Time{}, "refused"},
		{"groups", "a", noon.Add(time.Hour), "refused"},
	} {
		i := Issuer{cfg: Config{GroupsClaim: c.claim, Now: func() time.Time { return noon }}}
		p, err := i.readProfile(map[string]any{"groups": c.groups, "name": "\x1b[2J", "email": "ann@example.org"}, c.issued)
		got := strings.Join(p.Groups, ",")
		if err != nil {
			got = "refused"
		}
		if got != c.want || p.DisplayName != "ann@example.org" {
			t.Errorf("%+v: got %q with the name %q", c, got, p.DisplayName)
		}
	}
}
