package sdk_test

import (
	"regexp"
	"strings"
	"testing"
)

// Each pattern captures the name of a failed test, and the first line of its error.
var (
	pythonFailure = regexp.MustCompile(`(?s)^(?:FAIL|ERROR): (\S+).*\n  File [^\n]*\n(?: [^\n]*\n)*([^\n]*)`)
	nodeFailure   = regexp.MustCompile(`(?m)^✖ (.*?)(?: \([\d.]+ms\))?\n\s*(.*)`)
)

// failedSDKTests returns one line with the failed tests in the output of unittest -v or of Node's reporter spec.
// If the output lists none, as after a timeout, it returns the output's last line.
func failedSDKTests(out string) string {
	_, nodeList, _ := strings.Cut(out, "✖ failing tests:\n")
	matches := nodeFailure.FindAllStringSubmatch(nodeList, -1)
	for section := range strings.SplitSeq(out, strings.Repeat("=", 70)+"\n") {
		matches = append(matches, pythonFailure.FindAllStringSubmatch(section, 1)...)
	}
	if len(matches) == 0 {
		lines := strings.Split(strings.TrimSpace(out), "\n")
		return "the output ends with: " + lines[len(lines)-1]
	}
	var names, causes []string
	for _, match := range matches {
		names = append(names, match[1])
		causes = append(causes, match[2])
	}
	// The names come first, because the summary of make test-all cuts a long line.
	return strings.Join(names, ", ") + ": " + strings.Join(causes, "; ")
}

func TestFailedSDKTestsAreNamedInOneLine(t *testing.T) {
	t.Parallel()
	const python = `test_a (m.C.test_a) ... ERROR

======================================================================
ERROR: test_a (m.C.test_a) [drop]
----------------------------------------------------------------------
Traceback (most recent call last):
  File "m.py", line 5, in test_a
KeyError: 1

The above exception was the direct cause of the following exception:

Traceback (most recent call last):
  File "m.py", line 7, in test_a
    call()
    ^^^^^^
TimeoutError

======================================================================
FAIL: test_b (m.C.test_b)
----------------------------------------------------------------------
Traceback (most recent call last):
  File "m.py", line 9, in test_b
    self.assertEqual([1], [0])
AssertionError: Lists differ: [1] != [0]

First differing element 0:
`
	const node = `✖ a read resumes (2.5ms)
ℹ fail 1

✖ failing tests:

test at m.js:2:1
✖ a read resumes (2.5ms)
  Error: no answer
      at TestContext.<anonymous> (m.js:2:9)
`
	for _, c := range []struct{ out, want string }{
		{python, "test_a, test_b: TimeoutError; AssertionError: Lists differ: [1] != [0]"},
		{node, "a read resumes: Error: no answer"},
		{"test_a ... ok\ntest_b ... ", "the output ends with: test_b ..."},
	} {
		if got := failedSDKTests(c.out); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
