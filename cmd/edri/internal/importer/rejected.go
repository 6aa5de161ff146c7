package importer

import (
	"errors"
	"os"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
)

// shownRejects is how many bad lines are shown; the others are in the file.
const shownRejects = 10

// reject is a line of which no event was stored.
type reject struct {
	line uint64
	why  error
	text []byte // nil: not to be kept
	// again: an earlier run has met it.
	again bool
}

// rejects shows the first bad lines and keeps all in a file, to be corrected there and
// imported alone.
type rejects struct {
	note      func(format string, args ...any)
	printable func(string) string
	unit      string // "line" or "event"
	path      string // "": none

	count, kept int
	conflicts   bool // some id is stored with other content
	file        *os.File
	fresh       bool // the file had nothing
	err         error
}

func (r *rejects) add(b reject) {
	r.count++
	r.conflicts = r.conflicts || event.CodeOf(b.why) == event.CodeIDConflict
	if r.count <= shownRejects {
		r.note("%s %d: %s", r.unit, b.line, r.printable(b.why.Error()))
	}
	if b.text == nil || r.path == "" || r.err != nil {
		return
	}
	if r.file == nil {
		r.open()
	}
	// Leave out lines that an earlier run has added.
	if r.err == nil && (r.fresh || !b.again) {
		_, r.err = r.file.Write(append(b.text, '\n'))
		r.kept++
	}
}

func (r *rejects) open() {
	if r.file, r.err = os.OpenFile(r.path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600); r.err != nil {
		return
	}
	info, err := r.file.Stat()
	r.err, r.fresh = err, err == nil && info.Size() == 0
}

// close closes the file and tells how many lines were added to it.
func (r *rejects) close() {
	if n := r.count - shownRejects; n > 0 {
		r.note("and %s", plural.Count(n, "more bad "+r.unit))
	}
	if r.conflicts && r.unit == "row" {
		r.note("an unchanged row also conflicts if the flags have changed, or if a new cell has changed its column's type; --dry-run shows the types")
	}
	if r.file != nil {
		r.err = errors.Join(r.err, r.file.Close())
	}
	switch {
	case r.err != nil:
		r.note("cannot save the bad %ss: %v; name another file with --rejected", r.unit, r.err)
	case r.kept > 0:
		r.note("%s added to %s: correct that file and import it", plural.Count(r.kept, "bad "+r.unit), r.path)
	}
}
