package managers

import (
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/frames"
)

// endPlace is the place of the effects that end a tunnel, which happens once.
const endPlace = "end"

// commit commits effects and messages, and marks the input up to a number. The commit's place names the effects. The
// batch number, not the name, prevents that a commit is applied twice.
func (s *served) commit(through uint64, effects Effects, out []frames.Frame) error {
	place := rand.Text() // A live tunnel is never retried.
	if s.end.Kept() {
		p := s.end.NextPlace(through, len(out))
		place = fmt.Sprint(p.Mark.Read, p.Mark.Frames, p.Count)
		if p.IsOpening() {
			return s.commitOpening(through, place, effects)
		}
	}
	completed, err := s.complete(place, effects)
	if err != nil {
		return err
	}
	return s.end.Commit(through, completed, out)
}

// commitOpening makes a commit that an earlier attempt may have made already. The first event with a generated id
// shows whether it has. In that case no effect is applied again, and the commit succeeds.
func (s *served) commitOpening(through uint64, place string, e Effects) error {
	e.Appends, e.Runs = slices.Clone(e.Appends), slices.Clone(e.Runs)
	guard := slices.IndexFunc(e.Appends, func(a Append) bool { return a.Event.ID == "" && !a.IsDelayed() })
	if guard >= 0 {
		e.Appends[guard].FailIfDuplicate = true
	}
	for i, r := range e.Runs {
		e.Runs[i].Once = r.Once || r.ID == "" && r.Workflow != "" && r.Signal == ""
	}
	completed, err := s.complete(place, e)
	if err != nil {
		return err
	}
	err = s.end.Commit(through, completed, nil)
	// The tunnel's write, the checks and the cancellations come before the appends.
	if guard >= 0 && isKnownEvent(err, 1+len(e.Checks)+len(e.Cancels)+guard) {
		return nil
	}
	return err
}

// isKnownEvent reports whether a commit was refused because the id of the event at an operation's index is taken.
func isKnownEvent(err error, op int) bool {
	refusal, ok := errors.AsType[*event.Error](err)
	return ok && slices.ContainsFunc(refusal.Violations, func(v event.Violation) bool {
		return v.Op == op && (v.Err.Code == event.CodeExists || v.Err.Code == event.CodeIDConflict)
	})
}

// commitName is a commit's part in the ids of its effects. It covers their data, because a caller may send
// other messages after a restore.
func commitName(place string, e *Effects) string {
	b := fmt.Appendf(nil, "%q", place)
	for i := range e.Appends {
		a := &e.Appends[i]
		b = fmt.Appendf(b, " event %q %q %q %x", a.Stream, a.Event.Type, a.Event.Subject, sha256.Sum256(a.Event.Data))
	}
	for _, r := range e.Runs {
		b = fmt.Appendf(b, " run %q %q %x", r.ID, r.Workflow, sha256.Sum256(r.Input))
	}
	return fmt.Sprintf("%.12x/", sha256.Sum256(b))
}
