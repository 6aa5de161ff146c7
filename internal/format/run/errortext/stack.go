package errortext

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// MaxStack bounds the stack trace of a failed attempt, in bytes, because a history may have thousands
// of failed attempts.
const MaxStack = 2 << 10

// printedCall matches a function with its file and line in a printed stack trace.
var printedCall = regexp.MustCompile(`(?m)^.+\n\t.+\.go:\d+`)

// Stack returns the stack trace that an error prints with %+v, as errors of github.com/pkg/errors do.
// Errors of the standard library have no stack trace.
func Stack(err error) string {
	var formatter fmt.Formatter
	if !errors.As(err, &formatter) {
		return ""
	}
	calls := printedCall.FindAllString(fmt.Sprintf("%+v", formatter), -1)
	return Cut(strings.Join(calls, "\n"), MaxStack)
}
