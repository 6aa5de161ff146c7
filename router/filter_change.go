package router

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strconv"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/wire"
)

// A subscription's new filter takes effect at once, so it may drop events that the old filter selected. The state
// machine cannot read these events, so it only stores the old filter. The leader counts the dropped events
// (lead_filters.go). The state machine then reports each count once, by appending an event.

// maxOldFilters is how many replaced filters a subscription keeps. At the limit, each filter change deletes the oldest.
const maxOldFilters = 16

// After a filter change, the leader lists the consumer programs that still expect the old filter. In that list,
// anyProgram stands for all programs that the leader cannot identify. It sorts last, and is ignored once the change is
// older than wantedFor.
const anyProgram uint64 = math.MaxUint64

// getOldFilters returns the replaced filters of a subscription, oldest first.
func getOldFilters(tx *core.Tx, generation uint64) ([]oldFilter, error) {
	if tx.Feature() < feature.FilterLosses {
		return nil, nil
	}
	return readOldFilters(tx.Scan(numberKey(kindOldFilter, generation), eventsEnd(kindOldFilter, generation), false))
}

// keepOldFilter saves a subscription's filter if the new config replaces it. The leader needs the old filter to count
// the events that are skipped because of the change. It ignores the subscriptions of links, which change their filters
// whenever handlers come and go.
func keepOldFilter(tx *core.Tx, s *subscription, config []byte, byStart bool) error {
	if tx.Feature() < feature.FilterLosses || s.linked {
		return nil
	}
	if same, err := sameFilter(s.config, config); same || err != nil {
		return err
	}
	g, _, err := getProgress(tx, s.generation)
	if err != nil {
		return err
	}
	older, err := getOldFilters(tx, s.generation)
	if err != nil {
		return err
	}
	f := oldFilter{stamp: tx.Stamp(), byStart: byStart, end: tx.Position(), config: s.config}
	f.skipTally = skipTally{passed: g.cursor, counted: g.cursor, through: f.end}
	if byStart {
		// The leader later fills in the consumer programs that still expect the old filter.
		f.programs = []uint64{anyProgram}
	}
	if len(older) > 0 {
		f.stamp = max(f.stamp, older[len(older)-1].stamp+1)
	}
	tx.Put(oldFilterKey(s.generation, f.stamp), f.row())
	if len(older) == maxOldFilters {
		tx.Delete(oldFilterKey(s.generation, older[0].stamp))
	}
	return nil
}

// sameFilter reports whether two configs have literally the same filter, streams and where condition.
func sameFilter(before, after []byte) (bool, error) {
	a, filterA, errA := decodeConfig(before)
	b, filterB, errB := decodeConfig(after)
	if err := errors.Join(errA, errB); err != nil {
		return false, fmt.Errorf("%w: config: %w", errRow, err)
	}
	return bytes.Equal(filterA, filterB) && a.Stream == b.Stream && a.StreamPrefix == b.StreamPrefix && a.Where == b.Where, nil
}

// acceptFilter clears the alarms about events that earlier filter changes have skipped. It runs when an operator
// updates the subscription. If the leader is still counting the skipped backlog, the count continues.
//
// If the update leaves the filter as it is, the newest changes that have skipped nothing so far remain tracked.
func acceptFilter(tx *core.Tx, name []byte, s *subscription, config []byte) error {
	list, err := getOldFilters(tx, s.generation)
	if len(list) == 0 || err != nil {
		return err
	}
	same, err := sameFilter(s.config, config)
	if err != nil {
		return err
	}
	for same && len(list) > 0 && list[len(list)-1].events == 0 {
		list = list[:len(list)-1]
	}
	for _, f := range list {
		if f.counted >= f.end {
			tx.Delete(oldFilterKey(s.generation, f.stamp))
		} else {
			f.byStart = false
			tx.Put(oldFilterKey(s.generation, f.stamp), f.row())
		}
	}
	if len(list) > 0 {
		tx.Note(noteSubscription{string(name), tx.Stamp()})
	}
	return nil
}

func deleteOldFilters(tx *core.Tx, generation uint64) error {
	list, err := getOldFilters(tx, generation)
	for _, f := range list {
		tx.Delete(oldFilterKey(generation, f.stamp))
	}
	return err
}

// tallyOp is the operation tally_skipped, by which the leader saves how many events a filter change has skipped.
// Repeating it is harmless. The encoded layout is:
//
//	uvarints: generation, stamp, from | closes | tally
type tallyOp struct {
	generation uint64
	stamp      int64          // the time of the filter change, which identifies the old filter
	from       event.Position // the first skipped event that has not been reported yet
	closes     bool           // true if the old filter's row is to be deleted
	skipTally
}

func (o *tallyOp) encode() []byte {
	b := binary.AppendUvarint(nil, o.generation)
	b = binary.AppendUvarint(b, uint64(o.stamp))
	b = binary.AppendUvarint(b, uint64(o.from))
	closes := byte(0)
	if o.closes {
		closes = 1
	}
	return o.append(append(b, closes))
}

func decodeTally(b []byte) (tallyOp, error) {
	r := wire.ReadRow(b)
	o := tallyOp{generation: r.Uvarint(), stamp: int64(r.Uvarint()), from: event.Position(r.Uvarint()), closes: r.Byte() != 0}
	o.skipTally = readTally(&r)
	return o, r.Done(wire.ErrMalformed, "tally")
}

// tallySkipped stores the leader's count of the events that a filter change dropped, and announces any increase.
func tallySkipped(tx *core.Tx, o tallyOp) ([]byte, error) {
	key := oldFilterKey(o.generation, o.stamp)
	row, err := tx.Get(key)
	if row == nil || err != nil {
		return nil, err
	}
	f, err := parseOldFilter(key, row)
	if err != nil || o.counted < f.counted {
		return nil, err
	}
	g, _, err := getProgress(tx, o.generation)
	if err != nil {
		return nil, err
	}
	if o.closes {
		tx.Note(noteSubscription{string(g.name), tx.Stamp()})
		tx.Delete(key)
		return nil, nil
	}
	if o.events > f.events {
		if err := announceSkipped(tx, &g, &o, o.events-f.events); err != nil {
			return nil, fmt.Errorf("append what a filter skips: %w", err)
		}
	}
	f.skipTally = o.skipTally
	tx.Put(key, f.row())
	return nil, nil
}

func announceSkipped(tx *core.Tx, g *progress, o *tallyOp, events uint64) error {
	s, err := ownSubscription(tx, g.name)
	if err != nil {
		return err
	}
	config, err := appliedConfig(g.name, s.config)
	if err != nil {
		return err
	}
	skipped := core.Lost{Events: events}
	skipped.Positions.Add(o.from, o.last)
	if err := recordLoss(tx, s.id, &config, core.ByFilter, false, skipped); err != nil {
		return err
	}
	data := new(jsonwrite.Object).String("subscription", config.Name).String("generation", strconv.FormatUint(o.generation, 10)).
		String("from", o.from.String()).String("to", o.last.String()).String("cursor", o.passed.String()).
		JSON("pending", []byte("0")).String("by", "filter").JSON("events", strconv.AppendUint(nil, events, 10))
	return announce(tx, &config, lostType, data.Done())
}
