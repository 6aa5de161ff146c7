package sitedef

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Fault is a mistake in a file of a site. It converts to the public type gateway.Fault.
type Fault struct {
	File string
	Line int // 0: the fault is about the whole file
	Text string
}

// Faults collects the mistakes of a site.
type Faults []Fault

func (f *Faults) add(file string, line int, format string, args ...any) {
	*f = append(*f, Fault{file, line, fmt.Sprintf(format, args...)})
}

// where finds a line in the message of another package: NAME:LINE: or NAME:LINE:COLUMN:.
var where = regexp.MustCompile(`^[^\n]*?:(\d+)(?::\d+)?: `)

// AddFrom adds an error of another package, whose message may begin with a file and a line.
func (f *Faults) AddFrom(file, message string) {
	line := 0
	if at := where.FindStringSubmatch(message); at != nil {
		line, _ = strconv.Atoi(at[1]) // digits
		message = message[len(at[0]):]
	}
	message, _, _ = strings.Cut(message, ": {state") // the insides of html/template
	f.add(file, line, "%s", message)
}

// sorted sorts the faults by file and line, and returns them.
func (f Faults) sorted() Faults {
	slices.SortStableFunc(f, func(a, b Fault) int {
		return cmp.Or(strings.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
	return f
}
