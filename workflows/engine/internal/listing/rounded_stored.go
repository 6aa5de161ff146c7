package listing

import (
	"errors"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows/engine/internal/attr"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// undecided is the error of a comparison whose result is unknown, because the stored number was rounded. Another part
// of the filter may still decide whether the run matches.
type undecided struct{ why *event.Error }

func (u undecided) Error() string { return u.why.Error() }
func (u undecided) Unwrap() error { return u.why }

func isUndecided(err error) bool { return errors.As(err, new(undecided)) }

// checkRounded returns an error if a stored attribute was rounded, so that it may or may not equal the filter's number.
func checkRounded(r *rows.Run, name string, have, want attr.Value) error {
	n, large := want.(attr.LargeNumber)
	if !large || n.Loose || have != attr.Value(n.Nearest) {
		return nil
	}
	return undecided{event.Errorf(event.CodeCheckFailed,
		"filter: an older edri has rounded the attribute %s of run %s to %g, so it may or may not be %s; "+
			"write %[3]g to find all such runs, or leave them out by id, status or started", name, r.Name(), n.Nearest, n.Digits)}
}
