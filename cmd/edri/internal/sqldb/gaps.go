package sqldb

import (
	"errors"
	"slices"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/rights"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/readrights"
)

// A read that names no stream, first position or first stamp asks for the events that are left. Any other read
// fails if the node says that some of its events may be deleted. A statement that has written to the file before
// reads in two parts:
//
//	its lower bound ……… unseen-1    unseen ……… :last
//	read before: may have gaps      must be whole, even without a lower bound
//
// A statement that reads no table of the file cannot know where it ended. It computes its rows anew, so both
// parts must be whole.

// errStopped says that SQLite wants no more rows.
var errStopped = errors.New("stopped")

// part is a range of a read. Its function gap gets each report of deleted events, and returns nil to read on.
type part struct {
	client.Query
	gap func(reason string) error
}

// readWhole gives the events of a read to emit, until emit returns false. A batch is not empty, and is valid during the call.
func (s *statement) readWhole(r eventRead, emit func([][]byte) bool) error {
	if len(s.queries) < maxSearches {
		s.queries = append(s.queries, r.Query)
	}
	s.selected[streams{r.Stream, r.StreamPrefix}] = true
	s.skips = s.skips || r.continues && (r.From > 1 || !r.Since.IsZero())
	if r.continues {
		s.unfinished++
	}
	for _, p := range s.partsOf(r) {
		if r.empty || max(p.From, 1) > p.To {
			continue
		}
		if err := s.readPart(p, emit); err != nil {
			return err
		}
	}
	if r.continues && r.To == s.db.last && r.Until.IsZero() {
		s.unfinished--
	}
	return nil
}

func (s *statement) partsOf(r eventRead) []part {
	whole := part{r.Query, s.refuseGap}
	if r.whole {
		whole.gap = errors.New
	}
	if s.unseen == 0 {
		return []part{whole}
	}
	seen, unseen := whole, whole
	seen.To = min(r.To, s.unseen-1)
	unseen.From = max(r.From, s.unseen)
	if r.continues && s.resumes {
		seen.gap = func(string) error { return nil }
	}
	parts := []part{seen, unseen}
	if r.Reverse {
		slices.Reverse(parts)
	}
	return parts
}

func (s *statement) refuseGap(reason string) error {
	if s.db.cfg.AllowGaps {
		s.warn(warnings.DeletedEvents, "the result may lack deleted events: %s", reason)
		return nil
	}
	return event.Errorf(event.CodeCompacted, "%s; to go on with the events that are left, add --allow-gaps", reason)
}

func (s *statement) readPart(p part, emit func([][]byte) bool) error {
	for rest := p; rest.To > 0; rest.From = 0 { // after a gap, all events that are left lie behind it
		reason, err := s.readUntilGap(rest, func(batch [][]byte) bool {
			if p.Reverse {
				var last wire.Recorded
				_ = last.Decode(batch[len(batch)-1]) // the scan of a damaged event fails the statement
				rest.To = event.Position(last.Position) - 1
			}
			return emit(batch)
		})
		if err != nil {
			return err
		}
		if reason == "" {
			break
		}
		if err := p.gap(reason); err != nil {
			return err
		}
	}
	if !p.Reverse {
		return nil
	}
	// A node tells a read with a last position of earlier deletions only if it goes forward.
	p.Reverse = false
	p.Limit = 1
	return s.readPart(p, func([][]byte) bool { return true })
}

// readUntilGap returns a reason if the node ends the read because its next position is deleted.
func (s *statement) readUntilGap(p part, emit func([][]byte) bool) (reason string, failure error) {
	requiring := rights.Require(s.ctx, s.db.identity, p.Query)
	if warning := readrights.Warning(requiring); warning != "" {
		s.warn(warnings.DeletedEvents, "the result may be incomplete: %s", warning)
	}
	r := s.db.client.OpenRead(requiring, p.Query)
	defer r.Close()
	ended := s.watchWhere(p.Query, r)
	defer func() { ended(failure == nil) }()
	var warning string
	r.OnWarning(func(text string) { warning = text })
	for ; ; warning = "" {
		batch := r.NextEncoded()
		more := len(batch) > 0
		hasItsOnlyEvent := more && p.From == p.To
		if warning != "" && !hasItsOnlyEvent {
			if err := p.gap(warning); err != nil {
				return "", err
			}
		}
		if !more {
			break
		}
		if !emit(batch) {
			return "", errStopped
		}
	}
	if refused, ok := errors.AsType[*event.Error](r.Err()); ok && refused.Code == event.CodeCompacted {
		return refused.Message, nil
	}
	return "", r.Err()
}
