package workflows

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// maxStepStack bounds the stack trace of a failed attempt, in bytes, because a history may have thousands
// of failed attempts.
const maxStepStack = 2 << 10

// printedCall matches a function with its file and line in a printed stack trace.
var printedCall = regexp.MustCompile(`(?m)^.+\n\t.+\.go:\d+`)

// stackOfError returns the stack trace that an error prints with %+v, as errors of github.com/pkg/errors do.
// Errors of the standard library have no stack trace.
func stackOfError(err error) string {
	var formatter fmt.Formatter
	if !errors.As(err, &formatter) {
		return ""
	}
	calls := printedCall.FindAllString(fmt.Sprintf("%+v", formatter), -1)
	return cut(strings.Join(calls, "\n"), maxStepStack)
}
