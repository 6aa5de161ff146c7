package flagvalue

import (
	"strings"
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
		err := CheckSelection(flags, func(_ warnings.Warning, messages ...string) { got = append(got, messages...) })
		if err != nil || len(got) != want {
			t.Errorf("%q: got %q and %v, want %d warnings", types, got, err, want)
		}
	}
}

func TestAnEmptySelectingFlagIsRefused(t *testing.T) {
	for args, refused := range map[string]bool{
		"--stream=": true, "--stream= --stream=a": true, "--type=": true, "--type=a,": true,
		"--stream=a --type=a,b": false, "--note=": false,
	} {
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		SelectVar(flags, new(string), "stream", "")
		flags.StringSlice("type", nil, "")
		flags.String("note", "", "")
		if err := flags.Parse(strings.Fields(args)); err != nil {
			t.Fatal(err)
		}
		if err := CheckSelection(flags, func(warnings.Warning, ...string) {}); (err != nil) != refused {
			t.Errorf("%s: got the error %v, want a refusal: %v", args, err, refused)
		}
	}
}
