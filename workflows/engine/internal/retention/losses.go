package retention

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// Losses lists the runs that still need events that a deletion would remove. It implements core.StateMachine.Losses.
//
// Retention stops at the first run that needs events, so only that run is reported.
//
// A purge cannot delete a history (purge.go), but it can delete a past event that a run waits for. That wait then fails
// (../../lead_lookback.go).
func Losses(s *core.Search) ([]core.Loss, error) {
	if s.By == core.ByPurge {
		return lostWaits(s)
	}
	from, pin, err := firstNeeded(s)
	if pin == nil || err != nil {
		return nil, err
	}
	return appendLoss(nil, s, pin, log.Query{From: from}, func(*log.Record) (bool, error) { return true, nil })
}

// firstNeeded returns the position at which runs stop a deletion, and the name of the pin of the run that does.
func firstNeeded(s *core.Search) (from event.Position, pin []byte, err error) {
	q := s.Query()
	for p, err := range s.View.Pins(rows.Table, core.Pin{Position: s.From}, s.To+1) {
		if err == nil {
			from, err = PinNeeds(s.View, p, q)
		}
		if err != nil {
			return 0, nil, err
		}
		if from != 0 {
			pin, q.To = p.Name, from-1
			break
		}
	}
	if s.By != core.ByRule {
		return from, pin, nil
	}
	if awaited, its, err := WaitsNeed(s.View, q); its != nil || err != nil {
		return awaited, its, err
	}
	return from, pin, nil
}

func lostWaits(s *core.Search) (list []core.Loss, _ error) {
	it := s.View.Scan(rows.Table, []byte{rows.KindLook}, []byte{rows.KindLook + 1}, false)
	defer it.Close()
	for it.Next() {
		after, through, err := waits.ParseLook(it.Value())
		if err != nil {
			return nil, err
		}
		wait := waits.Finding{Number: rows.LastNumber(it.Key()[:9]), Seq: rows.LastNumber(it.Key()), Through: through}
		query, selects, err := wait.Search(s.View, event.Position(after))
		if err != nil {
			return nil, err
		}
		if list, err = appendLoss(list, s, rows.NumberKey(rows.KindRun, wait.Number), query, selects); err != nil {
			return nil, err
		}
	}
	return list, it.Err()
}

// appendLoss adds an entry to the list if the deletion would remove events that a run needs.
func appendLoss(list []core.Loss, s *core.Search, pin []byte, q log.Query, needs func(*log.Record) (bool, error)) (_ []core.Loss, err error) {
	var l core.Loss
	if err := s.Count(&l, q, needs); err != nil || l.Events == 0 {
		return list, err
	}
	l.Owner, err = PinOwner(s.View, core.Pin{Name: pin})
	return append(list, l), err
}
