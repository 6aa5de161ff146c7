package gateway

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Fault is a mistake in a file of a site.
type Fault struct {
	File string // within the site's folder
	Line int    // 0: it is about the whole file
	Text string
}

// String returns the fault as FILE:LINE: TEXT.
func (f Fault) String() string {
	if f.Line == 0 {
		return f.File + ": " + f.Text
	}
	return fmt.Sprintf("%s:%d: %s", f.File, f.Line, f.Text)
}

// Faults are all mistakes of a site, by file and line.
type Faults []Fault

// Error returns each fault on a line.
func (f Faults) Error() string {
	lines := make([]string, len(f))
	for i, fault := range f {
		lines[i] = fault.String()
	}
	return strings.Join(lines, "\n")
}

func faultsOf(found fileFaults) Faults {
	faults := make(Faults, len(found))
	for i, f := range found {
		faults[i] = Fault(f)
	}
	return faults
}

// fileFault is a mistake in a file of a site. It converts to the public type gateway.Fault.
type fileFault struct {
	File string
	Line int // 0: the fault is about the whole file
	Text string
}

// fileFaults collects the mistakes of a site.
type fileFaults []fileFault

func (f *fileFaults) add(file string, line int, format string, args ...any) {
	*f = append(*f, fileFault{file, line, fmt.Sprintf(format, args...)})
}

// where finds a line in the message of another package: NAME:LINE: or NAME:LINE:COLUMN:.
var where = regexp.MustCompile(`^[^\n]*?:(\d+)(?::\d+)?: `)

// addFrom adds an error of another package, whose message may begin with a file and a line.
func (f *fileFaults) addFrom(file, message string) {
	line := 0
	if at := where.FindStringSubmatch(message); at != nil {
		line, _ = strconv.Atoi(at[1]) // digits
		message = message[len(at[0]):]
	}
	message, _, _ = strings.Cut(message, ": {state") // the insides of html/template
	f.add(file, line, "%s", message)
}

// sorted sorts the faults by file and line, and returns them.
func (f fileFaults) sorted() fileFaults {
	slices.SortStableFunc(f, func(a, b fileFault) int {
		return cmp.Or(strings.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
	return f
}
