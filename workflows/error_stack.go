package workflows

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// maxStepStack bounds the stack of a failed attempt, in bytes: a history may have thousands of them.
const maxStepStack = 2 << 10

// printedCall finds a function and its place in a printed stack.
var printedCall = regexp.MustCompile(`(?m)^.+\n\t.+\.go:\d+`)

// stackOfError returns the calls that an error prints with %+v, as those of github.com/pkg/errors do. The
// errors of the standard library have none.
func stackOfError(err error) string {
	var formatter fmt.Formatter
	if !errors.As(err, &formatter) {
		return ""
	}
	calls := printedCall.FindAllString(fmt.Sprintf("%+v", formatter), -1)
	return cut(strings.Join(calls, "\n"), maxStepStack)
}
