package managers

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"

	"github.com/edri-io/edri/internal/base/warnings"
)

// endPlace is the place of the effects that end a tunnel, which happens once.
const endPlace = "end"

// place names a commit among those of its tunnel. The batch number, not the name, prevents repeats in edri.
func (s *served) place(through uint64, messages int, effects *Effects) string {
	p, ok := s.end.NextPlace(through, messages)
	if !ok {
		if s.end.Kept() && effects.Len() > 0 {
			s.warn(warnings.TunnelRandomID,
				"the handler commits before it has read or sent a new message, so a retry or a restore can repeat "+
					"these writes with new ids; commit after a message, or give the events and runs your own ids")
		}
		return rand.Text()
	}
	return fmt.Sprint(p.Mark.Read, p.Mark.Frames, p.Count)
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

// warn logs each warning once for the subscription, because its cause is in the handler's code.
func (s *served) warn(w warnings.Warning, message string) {
	reporter := warnings.Reporter{Logger: s.run.cfg.Logger, Silence: s.run.cfg.Silence}
	reporter.Once(s.run.cfg.Subscription.Name).Warn(w, message, s.run.fields(s.delivery)...)
}
