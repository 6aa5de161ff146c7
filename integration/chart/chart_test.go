package chart

import (
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

func TestOnlyAnImageThatHasTheCommandCopiesKeys(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const copier = `"initContainers": [{"name": "copy", "image": "edri:0.1.0"}]`
	const waits, failed, done = `{"waiting": {}}`, `{"terminated": {"exitCode": 2}}`, `{"terminated": {"exitCode": 0}}`
	running := installation{pod: copier, machines: []string{"a", "b", ""}, copiers: []string{waits, done}} // during a rollout
	stuck := installation{pod: copier, machines: []string{"a", "b", ""}, copiers: []string{waits, failed}}
	for name, c := range map[string]struct {
		installation
		values string
		copies bool
	}{
		"the chart's image":       {values: "nodes=3", copies: true},
		"a later image":           {values: "image.tag=v0.10.1-own", copies: true},
		"an earlier image":        {values: "image.tag=0.1.0"},
		"a commit":                {values: "image.tag=20dfe90b"},
		"a date":                  {values: "image.tag=2026.12.24"},
		"the user's word":         {values: "image.tag=main,image.copiesKeys=true", copies: true},
		"it copies already":       {running, "image.tag=0.1.0", true},
		"another image copies":    {running, "image.tag=20dfe90b", false},
		"its copier never starts": {stuck, "image.tag=0.1.0", false},
	} {
		t.Run(name, func(t *testing.T) {
			got := c.render(t, c.values)
			keys := mount{"all-tls", "/etc/edri/tls"}
			if c.copies {
				keys.Name = "tls"
			}
			if copies := len(got.InitContainers) > 0; copies != c.copies || !slices.Contains(got.Containers[0].Mounts, keys) {
				t.Errorf("got %+v; want copies %v, and the mount %v", got, c.copies, keys)
			}
		})
	}
}

// A third pod stays pending on two machines if the rule asks for three, or if it counts a tainted control plane.
func TestTheSpreadAsksOnlyForMachinesThatExist(t *testing.T) {
	t.Parallel()
	installed := func(rule string, machines ...string) installation {
		return installation{pod: `"topologySpreadConstraints": [{` + rule + `}]`, machines: machines}
	}
	const honor, ignore = `"nodeTaintsPolicy": "Honor"`, `"nodeTaintsPolicy": "Ignore"`
	for name, c := range map[string]struct {
		installation
		values string
		want   spread
	}{
		"new":                        {values: "nodes=3", want: spread{1, "Honor"}},
		"new with five nodes":        {values: "nodes=5", want: spread{1, "Honor"}},
		"new for production":         {values: "machines=3", want: spread{3, "Honor"}},
		"20dfe90b on two machines":   {installed(honor, "a", "b", "a"), "nodes=3", spread{2, "Honor"}},
		"20dfe90b on three machines": {installed(honor, "a", "b", "c"), "nodes=3", spread{3, "Honor"}},
		"a431d614":                   {installed(ignore, "a", "b", "c"), "nodes=3", spread{0, "Ignore"}},
		"a431d614 grows":             {installed(ignore, "a", "b", "c"), "nodes=5", spread{3, "Honor"}},
		"during a drain":             {installed(honor+`, "minDomains": 3`, "a", "b", ""), "nodes=3", spread{3, "Honor"}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := c.render(t, c.values).Spread[0]; got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

func TestTheNotesNameTheValueThatTheMachinesNeed(t *testing.T) {
	t.Parallel()
	const rule = `"topologySpreadConstraints": [{"nodeTaintsPolicy": "Ignore"}]`
	for name, c := range map[string]struct {
		installation
		want string
	}{
		"new":           {want: "set machines=3"},
		"a pending pod": {installation{pod: rule, machines: []string{"a", "b", ""}}, "set machines=2"},
		"all is well":   {installation{pod: rule, machines: []string{"a", "b", "c"}}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			got := c.notes(t, "nodes=3")
			if !strings.Contains(got, c.want) || c.want == "" && strings.Contains(got, "Warning") {
				t.Errorf("got %q, want the warning %q", got, c.want)
			}
		})
	}
}
