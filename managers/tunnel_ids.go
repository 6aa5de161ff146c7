package managers

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"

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

// openings counts an attempt's successful opening commits by their work. A refused commit does not count, because
// another attempt may not meet that refusal.
type openings struct {
	mu   sync.Mutex
	made map[[16]byte]int
}

// commitOpening makes a commit that an earlier attempt may have made already. In that case no effect is applied again,
// and the commit succeeds.
func (s *served) commitOpening(through uint64, place string, e Effects) error {
	e.Runs = slices.Clone(e.Runs)
	for i, r := range e.Runs { // for feature level 7, which ignores the commit's name
		e.Runs[i].Once = r.Once || r.ID == "" && r.Workflow != "" && r.Signal == ""
	}
	completed, err := s.complete(place, e)
	if err != nil {
		return err
	}
	work, changes := workOf(&e)
	if !changes {
		return s.end.Commit(through, completed, nil) // every attempt makes its checks
	}
	o := &s.openings
	o.mu.Lock()
	defer o.mu.Unlock()
	if err := s.end.CommitOnce(fmt.Sprintf("%x/%d", work, o.made[work]), through, completed); err != nil {
		return err
	}
	if o.made == nil {
		o.made = map[[16]byte]int{}
	}
	o.made[work]++
	return nil
}

// workOf returns a hash of what makes two opening commits the same: their events and runs, or else their other changes.
// The keys beside an event or a signal often hold a time or a count, which differs in a retry.
func workOf(e *Effects) (work [16]byte, changes bool) {
	b := []byte(commitName("", e))
	switch {
	case slices.ContainsFunc(e.Appends, func(a Append) bool { return a.Event.ID == "" }):
	case len(e.Appends) > 0:
		for _, a := range e.Appends {
			b = fmt.Appendf(b, " id %q %q", a.Event.Source, a.Event.ID)
		}
	case len(e.Runs) > 0:
		for _, r := range e.Runs {
			b = fmt.Appendf(b, " signal %q %x %t %t", r.Signal, sha256.Sum256(r.SignalInput), r.Cancel, r.Terminate)
		}
	case len(e.Cancels) > 0 || slices.ContainsFunc(e.Keys, func(k KeyChange) bool { return !k.CheckOnly }):
		b = fmt.Appendf(b, " cancels %q", e.Cancels)
		for _, k := range e.Keys {
			if k.Expected != nil {
				k.Value = nil // a retry has computed it from the value that the first attempt has written
			}
			b = fmt.Appendf(b, " key %q %q %t %x", k.Bucket, k.Key, k.Delete, sha256.Sum256(k.Value))
		}
	default:
		return work, false
	}
	sum := sha256.Sum256(b)
	return [16]byte(sum[:]), true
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
