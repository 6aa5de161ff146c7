package explain

import (
	"testing"

	"github.com/edri-io/edri/client"
)

func TestAPauseWithTheStackOfAScriptIsAnException(t *testing.T) {
	t.Parallel()
	for stack, want := range map[string]string{
		`  File \"/edri/_copy.py\", line 7, in run`: "exception, it sleeps",
		`Error\n    at run (bin/work:3:1)`:          "exception, it sleeps",
		`goroutine 7 [running]:\nmain.run()`:        "panic, panic: it sleeps",
	} {
		p := Pause{Reason: "panic", Details: []byte(`{"text":"it sleeps","stack":"` + stack + `"}`)}
		if got := p.name() + ", " + p.Diagnose(client.Run{}).Facts[0].Value; got != want {
			t.Errorf("%s: got %q, want %q", stack, got, want)
		}
	}
}
