package gist

import "testing"

func TestAnErrorNamesItsTypeOnce(t *testing.T) {
	for text, want := range map[string]string{
		"error: charge: error: POST /pay: 503":     "charge: POST /pay: 503",
		"url.Error: charge: url.Error: Post":       "url.Error: charge: Post",
		"edri.panic: runtime error: index too big": "edri.panic: runtime error: index too big",
		"error: error": "error",
		"error":        "error",
		"":             "",
	} {
		if got := Error(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
