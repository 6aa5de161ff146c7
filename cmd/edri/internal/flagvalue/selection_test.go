package flagvalue

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestAnEmptyOrRepeatedSelectingFlagIsRefused(t *testing.T) {
	for args, refused := range map[string]bool{
		"--stream=": true, "--stream= --stream=a": true, "--type=": true, "--type=a,": true, "--stream=a --stream=b": true,
		"--stream=a --type=a,b": false, "--note=": false,
	} {
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		SelectVar(flags, new(string), "stream", "")
		flags.StringSlice("type", nil, "")
		flags.String("note", "", "")
		if err := flags.Parse(strings.Fields(args)); err != nil {
			t.Fatal(err)
		}
		if err := CheckSelection(flags); (err != nil) != refused {
			t.Errorf("%s: got the error %v, want a refusal: %v", args, err, refused)
		}
	}
}
