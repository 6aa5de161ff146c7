package gist

import "testing"

func TestOnlyPeopleReadAnExceptionWithoutItsPanic(t *testing.T) {
	for _, c := range []struct{ text, fault, shown, reason string }{
		{"/srv/app.py:7: KeyError: 7", "KeyError: 7 (app.py:7)", "KeyError: 7 (app.py:7)", "exception"},
		{"TypeError: no input", "panic: TypeError: no input", "TypeError: no input", "exception"},
		{": Error: no", "panic: : Error: no", "Error: no", "exception"},
		{"bin/work:3: Error", "panic: bin/work:3: Error", "bin/work:3: Error", "exception"},
		{"Mismatch: no id", "panic: Mismatch: no id", "Mismatch: no id", "exception"},
		{"StopIteration: ", "panic: StopIteration: ", "StopIteration: ", "exception"},
		{": sold out", "panic: : sold out", "sold out", "exception"},
		{"<stdin>:3: it sleeps", "panic: <stdin>:3: it sleeps", "<stdin>:3: it sleeps", "exception"},
		{"app.tsx:3: sold out", "panic: app.tsx:3: sold out", "app.tsx:3: sold out", "exception"},
		{"db:5432: down", "panic: db:5432: down", "panic: db:5432: down", "panic"},
		{"runtime error: nil map", "panic: runtime error: nil map", "panic: runtime error: nil map", "panic"},
		{"url.Error: Post", "panic: url.Error: Post", "panic: url.Error: Post", "panic"},
		{"", "", "", "panic"},
	} {
		fault := Fault("panic", c.text)
		if shown, reason := Error(fault), Reason("panic", fault); fault != c.fault || shown != c.shown || reason != c.reason {
			t.Errorf("%q: got %q, %q and %q", c.text, fault, shown, reason)
		}
	}
}
