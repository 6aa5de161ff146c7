package flagvalue

import (
	"testing"

	"github.com/spf13/pflag"
)

func TestASpaceBesideACommaOfTypesWarns(t *testing.T) {
	for types, want := range map[string]int{"a,b": 0, "a, b": 1, "a.x ,b.y": 1} {
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		flags.StringSlice("type", nil, "")
		if err := flags.Set("type", types); err != nil {
			t.Fatal(err)
		}
		if got := Warnings(flags); len(got) != want {
			t.Errorf("%q: got %q, want %d warnings", types, got, want)
		}
	}
}
