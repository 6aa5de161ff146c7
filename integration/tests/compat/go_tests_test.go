package compat_test

import (
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// exactly returns the argument of go test -run for patterns that are separated by spaces. Each must match a whole name.
func exactly(patterns string) string {
	var anchored []string
	for pattern := range strings.FieldsSeq(patterns) {
		anchored = append(anchored, "^"+strings.ReplaceAll(pattern, "/", "$/^")+"$")
	}
	return strings.Join(anchored, "|")
}

var (
	testResult = regexp.MustCompile(`(?m)^ *--- (PASS|SKIP): (\S+)`)
	leftOut    = regexp.MustCompile(`(?m)^ +\S+\.go:\d+: (left out: .*)`)
	progress   = regexp.MustCompile(`(?m)^(=== (RUN|PAUSE|CONT|NAME) | *--- PASS: ).*\n`)
)

// runGoTests runs a command that prints as go test -v does. It returns an error with the output if a test fails, or
// if one of the patterns matches no test. It passes skipped tests and omitted parts on to the summary of make.
func runGoTests(t *testing.T, cmd *exec.Cmd, patterns string) error {
	t.Helper()
	cmd.WaitDelay = time.Minute // a child that hangs would keep the output open
	out, err := cmd.CombinedOutput()
	report := progress.ReplaceAllString(string(out), "")
	if err != nil {
		return fmt.Errorf("%s: %w\n%s", patterns, err, report)
	}
	for _, note := range leftOut.FindAllStringSubmatch(report, -1) {
		t.Log(note[1])
	}
	unmatched := strings.Fields(patterns)
	for _, result := range testResult.FindAllStringSubmatch(string(out), -1) {
		test, skipped := result[2], result[1] == "SKIP"
		if skipped {
			t.Logf("left out: %s %s", test, skipReason(string(out), test))
		}
		unmatched = slices.DeleteFunc(unmatched, func(pattern string) bool {
			return regexp.MustCompile("^"+pattern+"$").MatchString(test) || skipped && strings.HasPrefix(pattern, test+"/")
		})
	}
	if len(unmatched) > 0 {
		return fmt.Errorf("no test matches %q:\n%s", unmatched, report)
	}
	return nil
}

// skipReason returns the first message of a test.
func skipReason(output, test string) string {
	message := regexp.MustCompile(`(?m)^=== \w+ +` + regexp.QuoteMeta(test) + `\n +\S+: (.*)`).FindStringSubmatch(output)
	if message == nil {
		return "was skipped"
	}
	return message[1]
}

func TestATestThatIsNotFoundFails(t *testing.T) {
	t.Parallel()
	const printed = "--- PASS: TestPages (0.1s)\n    --- PASS: TestPages/keys (0.1s)\nPASS\n"
	for pattern, found := range map[string]bool{"TestPages": true, "TestPages/keys": true, "TestPages/keys TestPages/types": false, "TestPage": false} {
		err := runGoTests(t, exec.Command("printf", "%s", printed), pattern)
		if (err == nil) != found {
			t.Errorf("%s: got %v, want found = %v", pattern, err, found)
		}
	}
}
