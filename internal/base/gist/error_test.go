package gist

import "testing"

func TestAnErrorNamesItsTypeOnce(t *testing.T) {
	for text, want := range map[string]string{
		"error: charge: error: POST /pay: 503":     "charge: POST /pay: 503",
		"url.Error: charge: url.Error: Post":       "url.Error: charge: Post",
		"edri.panic: runtime error: index too big": "edri.panic: runtime error: index too big",
		"edri.panic: /srv/app.py:7: KeyError: 'x'": "KeyError: 'x' (app.py:7)",
		"edri.panic: main.go:7: no":                "edri.panic: main.go:7: no",
		"error: error":                             "error",
		"error":                                    "error",
		"":                                         "",
	} {
		if got := Error(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
