package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/ui/explain"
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

func TestAPatternIsNoDirectiveOfAGraph(t *testing.T) {
	t.Parallel()
	got := mermaid([]client.Link{{Name: "l", Config: client.LinkConfig{Send: []string{"%%{init:{}}%%"}}}})
	if !strings.Contains(got, `"#37;#37;{init:{}}#37;#37;"`) {
		t.Errorf("got %s", got)
	}
}
