package deliveries

import (
	"fmt"
	"strconv"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/subconfig"
)

// A subscription's new filter takes effect at once, so it may drop events that the old filter selected. The state
// machine cannot read these events, so it only stores the old filter. The leader counts the dropped events
// (router/internal/leader/filter_changes.go). The state machine then reports each count once, by appending an event.
//
// The last program to start decides the filter, because an old worker that restarts during a deploy sends the same
// bytes as the first worker of a rollback. Refusing that start would block the rollback. Delivering by both filters
// would give an event to two handlers if a deploy moves it between them. Restoring the old filter when the program
// leaves would let a lost connection, or a consumer without the permission, change the definition.
//
// The skipped events therefore need a person. While an earlier member runs, the leader reads the events twice.

// MaxOldFilters is how many replaced filters a subscription keeps. At the limit, each filter change deletes the oldest.
const MaxOldFilters = 16

// keepOldFilter saves a subscription's filter if the new config replaces it. The leader needs the old filter to count
// the events that are skipped because of the change. It ignores the subscriptions of links, which change their filters
// whenever handlers come and go.
func keepOldFilter(tx *core.Tx, s *rows.Subscription, config []byte, byStart bool) error {
	if tx.Feature() < feature.FilterLosses || s.Linked {
		return nil
	}
	if same, err := subconfig.SameFilter(s.Config, config); same || err != nil {
		return err
	}
	g, _, err := rows.GetProgress(tx, s.Generation)
	if err != nil {
		return err
	}
	older, err := rows.GetOldFilters(tx, s.Generation)
	if err != nil {
		return err
	}
	f := rows.OldFilter{Stamp: tx.Stamp(), ByStart: byStart, End: tx.Position(), Config: s.Config}
	f.SkipTally = rows.SkipTally{Passed: g.Cursor, Counted: g.Cursor, Through: f.End}
	if byStart {
		// The leader later fills in the consumer programs that still expect the old filter.
		f.Programs = []uint64{rows.AnyProgram}
	}
	if len(older) > 0 {
		f.Stamp = max(f.Stamp, older[len(older)-1].Stamp+1)
	}
	tx.Put(rows.OldFilterKey(s.Generation, f.Stamp), f.Row())
	if len(older) == MaxOldFilters {
		tx.Delete(rows.OldFilterKey(s.Generation, older[0].Stamp))
	}
	return nil
}

// acceptFilter clears the alarms about events that earlier filter changes have skipped. It runs when an operator
// updates the subscription. If the leader is still counting the skipped backlog, the count continues.
//
// If the update leaves the filter as it is, the newest changes that have skipped nothing so far remain tracked.
func acceptFilter(tx *core.Tx, name []byte, s *rows.Subscription, config []byte) error {
	list, err := rows.GetOldFilters(tx, s.Generation)
	if len(list) == 0 || err != nil {
		return err
	}
	same, err := subconfig.SameFilter(s.Config, config)
	if err != nil {
		return err
	}
	for same && len(list) > 0 && list[len(list)-1].Events == 0 {
		list = list[:len(list)-1]
	}
	for _, f := range list {
		if f.Counted >= f.End {
			tx.Delete(rows.OldFilterKey(s.Generation, f.Stamp))
		} else {
			f.ByStart = false
			tx.Put(rows.OldFilterKey(s.Generation, f.Stamp), f.Row())
		}
	}
	if len(list) > 0 {
		tx.Note(note.Subscription{Name: string(name), Stamp: tx.Stamp()})
	}
	return nil
}

// TallySkipped stores the leader's count of the events that a filter change dropped, and announces any increase.
func TallySkipped(tx *core.Tx, o routerop.Tally) ([]byte, error) {
	key := rows.OldFilterKey(o.Generation, o.Stamp)
	row, err := tx.Get(key)
	if row == nil || err != nil {
		return nil, err
	}
	f, err := rows.ParseOldFilter(key, row)
	if err != nil || o.Counted < f.Counted {
		return nil, err
	}
	g, _, err := rows.GetProgress(tx, o.Generation)
	if err != nil {
		return nil, err
	}
	if o.Closes {
		tx.Note(note.Subscription{Name: string(g.Name), Stamp: tx.Stamp()})
		tx.Delete(key)
		return nil, nil
	}
	if o.Events > f.Events {
		if err := announceSkipped(tx, &g, &o, o.Events-f.Events); err != nil {
			return nil, fmt.Errorf("append what a filter skips: %w", err)
		}
	}
	f.SkipTally = o.SkipTally
	tx.Put(key, f.Row())
	return nil, nil
}

func announceSkipped(tx *core.Tx, g *rows.Progress, o *routerop.Tally, events uint64) error {
	s, err := rows.OwnSubscription(tx, g.Name)
	if err != nil {
		return err
	}
	config, err := subconfig.Applied(g.Name, s.Config)
	if err != nil {
		return err
	}
	skipped := core.Lost{Events: events}
	skipped.Positions.Add(o.From, o.Last)
	if err := recordLoss(tx, s.ID, &config, core.ByFilter, false, skipped); err != nil {
		return err
	}
	data := new(jsonwrite.Object).String("subscription", config.Name).String("generation", strconv.FormatUint(o.Generation, 10)).
		String("from", o.From.String()).String("to", o.Last.String()).String("cursor", o.Passed.String()).
		JSON("pending", []byte("0")).String("by", "filter").JSON("events", strconv.AppendUint(nil, events, 10))
	return announce(tx, &config, rows.LostType, data.Done())
}

// PutFindings stores the leader's statistics about a subscription's `where` condition.
func PutFindings(tx *core.Tx, o routerop.Findings) ([]byte, error) {
	_, exists, err := rows.GetProgress(tx, o.Generation)
	if exists {
		tx.Put(rows.NumberKey(rows.KindFindings, o.Generation), o.Encode())
	}
	return nil, err
}
