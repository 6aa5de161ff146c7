package workflow

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/explain"
)

func TestAdviceNamesItsRunAndNothingElse(t *testing.T) {
	t.Parallel()
	for id, want := range map[string]string{"o-1": "o-1", "-5": "-- '-5'", "--filter=x": "-- '--filter=x'"} {
		r := client.Run{RunID: client.RunID{ID: id, Number: 7}}
		var out strings.Builder
		writeRetryAdvice(&out, r, explain.RetryAdvice{Possible: true})
		fmt.Fprint(&out, new(explain.Pause).Diagnose(r))
		for _, verb := range []string{"retry", "resume"} {
			if !strings.Contains(out.String(), "edri workflow "+verb+" "+want) {
				t.Errorf("got %s, want %s %s", out.String(), verb, want)
			}
		}
	}
}

// The commands that are shown can be pasted.
func TestShellWord(t *testing.T) {
	t.Parallel()
	for id, want := range map[string]string{
		"order-7": "order-7", "o/7:ä": "o/7:ä", "a b": "'a b'", "it's": `'it'\''s'`, "$HOME": "'$HOME'", "-f": "'-f'", "a\nb": `$'a\nb'`,
	} {
		if got := explain.ShellWord(id); got != want {
			t.Errorf("of %q it is %s, want %s", id, got, want)
		}
	}
}
