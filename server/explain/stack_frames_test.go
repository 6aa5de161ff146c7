package explain

import (
	"strings"
	"testing"
)

func TestFramesAreThoseOfTheUser(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ stack, want string }{
		"none": {},
		"Python": {`Traceback (most recent call last):
  File "/src/sdk/python/edri/_copy.py", line 9, in _main
    await code()
  File "/srv/app.py", line 7, in fulfil
    return parse(order)
           ^^^^^^^^^^^^
  File "/srv/app.py", line 3, in parse
  File "/usr/lib/python3.11/json/__init__.py", line 346, in loads
    return decode(s)
KeyError: 'zip'`, `File "/srv/app.py", line 3, in parse|File "/srv/app.py", line 7, in fulfil|    return parse(order)`},
		"an installed Python program": {`  File "/v/site-packages/edri/_internal/workflows/copy.py", line 9, in _main
  File "/v/site-packages/shop/app.py", line 7, in fulfil`, `File "/v/site-packages/shop/app.py", line 7, in fulfil`},
		"JavaScript": {`TypeError: no zip
    at check (/srv/node_modules/zod/index.js:1:2)
    at parse (file:///srv/app.js:3:9)
    at Copy.play (file:///srv/node_modules/edri/dist/copy.js:5:1)
    at process.tick (node:internal/process/task_queues:105:5)`, "at parse (file:///srv/app.js:3:9)"},
		"Go": {`goroutine 7 [running]:
panic({0x1, 0x2})
	/go/src/runtime/panic.go:783 +0x132
strings.Repeat(...)
	/go/src/strings/strings.go:1
main.fulfil({0x1})
	/srv/main.go:31 +0x8
github.com/edri-io/edri/workflows/internal/jsonvalue.Encode()
	/edri/workflows/internal/jsonvalue/encode.go:9 +0x1
github.com/edri-io/edri/internal/format/run.Encode()
	/edri/internal/format/run/values.go:1 +0x2
github.com/edri-io/edri/workflows/internal/attempt.(*attempt).call()
	/edri/workflows/internal/attempt/attempt.go:1 +0x2
github.com/edri-io/edri/workflows.(*task).call()
	/edri/workflows/task.go:1 +0x2
`, "main.fulfil({0x1})|    /srv/main.go:31 +0x8"},
	} {
		if got := strings.Join(Frames(c.stack), "|"); got != c.want {
			t.Errorf("%s:\ngot  %s\nwant %s", name, got, c.want)
		}
	}
}
