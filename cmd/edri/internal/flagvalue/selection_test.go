package flagvalue

import (
	"testing"

	"github.com/spf13/pflag"

	"github.com/edri-io/edri/internal/base/warnings"
)

func TestASpaceBesideACommaOfTypesWarns(t *testing.T) {
	for types, want := range map[string]int{"a,b": 0, "a, b": 1, "a.x ,b.y": 1} {
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		flags.StringSlice("type", nil, "")
		if err := flags.Set("type", types); err != nil {
			t.Fatal(err)
		}
		var got []string
		CheckSelection(flags, func(_ warnings.Warning, messages ...string) { got = append(got, messages...) })
		if len(got) != want {
			t.Errorf("%q: got %q, want %d warnings", types, got, want)
		}
	}
}
