package purge

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

// orphanSearch limits how many positions are scanned for responses whose requests are deleted. A scan is needed,
// because no index lists such responses.
const orphanSearch = 100_000

// Unreached implements core.StateMachine.Unreached. It names the responses that a purge may miss.
func Unreached(v *core.View, purge *core.Deletion) (list []core.Unreached, _ error) {
	if purge == nil {
		return nil, nil
	}
	s := newAnswerSearch(v)
	err := s.search(purge.Query())
	if err != nil {
		return nil, err
	}
	var unfound, orphans []event.Position
	for p := range s.unfound {
		if _, err := v.Journal().Get(p); err == nil && p <= purge.To {
			// Report only requests that still exist. The responses of a deleted request may have been deleted with it.
			unfound = append(unfound, p)
		}
	}
	if v.Journal().Deleted(purge.Query(), func(string) bool { return false }) > 0 {
		orphans, err = s.orphans()
	}
	return append(unreachedAt("requests", unfound), unreachedAt("responses", orphans)...), err
}

func unreachedAt(kind string, positions []event.Position) []core.Unreached {
	if len(positions) == 0 {
		return nil
	}
	return []core.Unreached{{Owner: core.Owner{Kind: kind, Name: slices.Min(positions).String()}, Count: uint64(len(positions))}}
}

// orphans returns the responses whose requests are permanently deleted. The streams of these requests are unknown.
func (s *answerSearch) orphans() (list []event.Position, _ error) {
	q := log.Query{To: min(s.journal.First()+orphanSearch, s.journal.Last())}
	err := s.each(q, func(rec *log.Record, h *event.Header) error {
		if string(h.Kind) != event.KindResponse || rec.Cause == 0 || s.view.Journal().CheckShown(rec) != nil {
			return nil
		}
		request, err := s.journal.Get(rec.Cause)
		if err != nil && event.CodeOf(err) != event.CodeCompacted {
			return err
		}
		if asked, err := event.ScanHeader(request.Event); err != nil || string(asked.Kind) != event.KindRequest {
			list = append(list, rec.Position)
		}
		return nil
	})
	return list, err
}
