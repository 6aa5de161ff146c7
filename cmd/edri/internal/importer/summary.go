package importer

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
)

// Summary counts the work of an import. Its JSON form is stable.
type Summary struct {
	Producer string `json:"producer"`
	// Lines of the input that were looked at, blank ones too.
	Lines  uint64 `json:"lines,string"`
	Stored uint64 `json:"stored,string"`
	// Duplicates were there already, under the same source and id.
	Duplicates uint64 `json:"duplicates,string"`
	// Skipped were executed by an earlier run.
	Skipped uint64 `json:"skipped,string"`
	Bad     uint64 `json:"bad,string"`
	// LeftOut events were made by edri itself, in the history that they come from.
	LeftOut uint64 `json:"left_out,string"`
	// Unconfirmed were executed in this run, but their results are lost.
	Unconfirmed uint64 `json:"unconfirmed,string"`
	// Last is the last line that the cluster has executed.
	Last    uint64  `json:"last_line,string"`
	Seconds float64 `json:"seconds"`

	unit string // "event" or "row", if the input is not cut into lines
	sent uint64 // the last line that was sent
}

// executed returns how many lines this run has executed.
func (s Summary) executed() uint64 { return s.Stored + s.Duplicates + s.Unconfirmed }

// Text returns the summary as one line for people.
func (s Summary) Text(took time.Duration) string {
	text := fmt.Sprintf("stored %d, duplicates %d, skipped %d, bad %d", s.Stored, s.Duplicates, s.Skipped, s.Bad)
	if s.Unconfirmed > 0 {
		text += fmt.Sprintf(", executed without a result %d", s.Unconfirmed)
	}
	if s.LeftOut > 0 {
		text += fmt.Sprintf(", left out %d that edri made itself", s.LeftOut)
	}
	return fmt.Sprintf("%s (%s in %s)", text, plural.Count(s.Lines, cmp.Or(s.unit, "line")), event.FormatDays(took.Round(10*time.Millisecond)))
}

// Explain adds to the error of an import how to continue. If err is nil and there were bad
// lines, it returns an error that counts them.
func (s Summary) Explain(err error) error {
	switch {
	case errors.Is(err, errOtherInput), errors.Is(err, errChanged), errors.Is(err, errOtherImport):
		return err // another run would end like this one
	case encodingError(err) != nil:
		return askForEncoding(err)
	case errors.Is(err, errRestored), errors.Is(err, errTimes):
		return err // it says how to continue
	case errors.Is(err, errUnpack) && s.Last > 0:
		return fmt.Errorf("%w; import an intact copy to add the missing events", err)
	case err != nil && s.sent > s.Last:
		return fmt.Errorf("%w; lines %d to %d were sent without an answer and are not counted; run the same command again to continue", err, s.Last+1, s.sent)
	case err != nil && s.Last > 0:
		return fmt.Errorf("%w; run the same command again to continue after line %d", err, s.Last)
	case err != nil:
		return err
	case s.Bad > 0:
		return errors.New(plural.Count(s.Bad, "bad line"))
	}
	return nil
}
