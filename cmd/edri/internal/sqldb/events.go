package sqldb

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/eventrow"
	"github.com/edri-io/edri/cmd/edri/internal/rights"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/server/explain"
)

// timeOrStamp is the hidden column with an event's time, or else its stamp. A column wins over an alias of the same
// name, so a plain word would change the meaning of existing statements.
const timeOrStamp = "_time"

func eventsTable(scans *scans, seen *documents) *table[encodedEvent] {
	type row = scannedEvent
	of := func(value func(*row) any) func(*encodedEvent) any {
		return func(encoded *encodedEvent) any { return value(scans.of(*encoded)) }
	}
	dataOf := func(e *row) any {
		if text, _ := eventrow.Split(seen.isValid, e.header.DataContentType, e.header.Data); text == nil {
			return rawText(nil)
		}
		return (*rawText)(&e.header.Data)
	}
	bytesOf := func(e *row) any {
		_, other := eventrow.Split(seen.isValid, e.header.DataContentType, e.header.Data)
		return other
	}
	return &table[encodedEvent]{
		name: "events", ordered: true, size: 1e7, read: readEvents, keeps: keepsEvents, excerpted: "data",
		rowID: func(e *encodedEvent) int64 { return int64(scans.of(*e).Position) },
		bytes: func(e *encodedEvent) int { return len(*e) },
		clone: slices.Clone[encodedEvent],
		columns: []column[encodedEvent]{
			{"position", integerType, of(func(e *row) any { return int64(e.Position) })},
			{"stream", textType, of(func(e *row) any { return (*rawName)(&e.Stream) })},
			{"revision", integerType, of(func(e *row) any { return int64(e.Revision) })},
			{"type", textType, of(func(e *row) any { return (*rawName)(&e.header.Type) })},
			{"id", textType, of(func(e *row) any { return (*rawName)(&e.header.ID) })},
			{"source", textType, of(func(e *row) any { return (*rawName)(&e.header.Source) })},
			{"subject", textType, of(func(e *row) any { return (*rawName)(&e.header.Subject) })},
			{"correlation", textType, of((*row).correlation)},
			{"actor", textType, of(func(e *row) any { return (*rawName)(&e.Actor) })},
			{"cause", integerType, of(func(e *row) any { return unlessZero(e.Cause) })},
			{"time", timeType, of(func(e *row) any { return e.header.Time() })},
			{"stamp", timeType, of(func(e *row) any { return e.stamp() })},
			{"extensions", jsonType, of(func(e *row) any { return rawText(eventrow.Extensions(e.whole())) })},
			{"data", jsonType, of(dataOf)},
			{"bytes", "blob", of(bytesOf)},
			{filterColumn, hidden, nil},
			{timeOrStamp, hidden + timeType, of((*row).timeOrStamp)},
		},
		shares: map[string]float64{
			"position =": 1e-7, "position range": 0.5, "stamp =": 1e-5, "stamp range": 0.5,
			"stream =": 1e-6, "stream glob": 0.3, "type =": 0.1, "type glob": 0.3,
			"subject =": 1e-6, "correlation =": 1e-6,
			"source =": unindexed, "actor =": unindexed, "id =": unindexed, "source in": unindexed, "id in": unindexed,
		},
	}
}

// keepsEvents leaves a stream to the node if only a read of that stream tells of its deleted events or of missing rights,
// or if a file records the streams that the statement reads.
func keepsEvents(s *statement, column, name string) bool {
	if column != "stream" {
		return true
	}
	isRecorded := s.db.cfg.Path != "" && s.words.writes()
	return !isRecorded && event.CheckUnreserved(name, "") == nil && rights.Readable(s.db.identity, client.Query{Stream: name}) != ""
}

// eventRead is a selection of events in the node's terms.
type eventRead struct {
	client.Query
	// continues is true if position or stamp has a lower bound, as in a read model's statement.
	continues bool
	empty     bool // no event can match
	whole     bool // no gap is allowed
}

// readEvents pulls whole batches, because a switch to the read's goroutine for each event would be slow.
func readEvents(s *statement, chosen selection) reader[encodedEvent] {
	nextBatch, stop := iter.Pull2(readBatches(s, chosen))
	var batch [][]byte
	next := func() (row encodedEvent, err error, more bool) {
		if len(batch) == 0 {
			batch, err, more = nextBatch()
			if err != nil || !more {
				return nil, err, more
			}
		}
		row, batch = batch[0], batch[1:]
		_, err = s.db.scans.scan(row)
		return row, err, true
	}
	return reader[encodedEvent]{next, stop}
}

func readBatches(s *statement, chosen selection) iter.Seq2[[][]byte, error] {
	return func(yield func([][]byte, error) bool) {
		r, err := s.newEventRead(chosen)
		if err == nil {
			err = s.readWhole(r, func(batch [][]byte) bool { return yield(batch, nil) })
		}
		if err != nil && !errors.Is(err, errStopped) {
			yield(nil, err)
		}
	}
}

func (s *statement) newEventRead(chosen selection) (eventRead, error) {
	last := s.db.last
	r := eventRead{Query: client.Query{Where: chosen.filter, LenientWhere: true, Reverse: chosen.reverse, To: last, MinPosition: last, Epoch: s.db.epoch}}
	r.Consistency = client.AllowStale // a linearizable read has found the last position
	if chosen.whole {
		r.From = 1
		r.whole = true
	}
	if err := s.addSearch(chosen.filter); err != nil {
		return r, err
	}
	for _, c := range chosen.conditions {
		switch {
		case c.operator == "in":
			r.selectList(c.column, c.value.([]string))
		case c.column == "position":
			r.boundPosition(c)
		case c.column == "stamp":
			r.boundStamp(c.operator, c.value.(time.Time))
		default:
			r.selectName(c)
		}
	}
	return r, nil
}

func (r *eventRead) boundPosition(c condition) {
	text := fmt.Sprint(c.value)
	n, err := strconv.ParseFloat(text, 64)
	if err != nil || strings.Trim(text, "0123456789+-.eE") != "" { // SQLite compares '1_0', '0x1p2' and 'inf' as texts
		return
	}
	from, to := math.Ceil(n), math.Floor(n)
	switch c.operator {
	case ">":
		from = to + 1
	case "<":
		to = from - 1
	}
	position := func(n float64) event.Position { return event.Position(min(max(n, 0), 1<<62)) }
	if c.operator[0] != '<' && from > 1 { // "position > 0" asks for all events that are left
		r.From = max(r.From, position(from))
	}
	if c.operator[0] != '>' {
		r.To = min(r.To, position(to))
	}
	r.continues = r.continues || c.operator[0] == '>'
}

func (r *eventRead) boundStamp(operator string, t time.Time) {
	r.continues = r.continues || operator[0] == '>'
	if t.Unix() <= 0 || t.After(time.Unix(0, math.MaxInt64)) {
		return // a query cannot hold this time
	}
	if operator[0] != '<' && t.After(r.Since) {
		r.Since = t
	}
	if operator[0] != '>' && (r.Until.IsZero() || t.Before(r.Until)) {
		r.Until = t
	}
	r.empty = r.empty || !r.Until.IsZero() && r.Since.After(r.Until)
}

// selectList passes a list of names to the node as a where. It leaves a list that the node would refuse to SQLite.
func (r *eventRead) selectList(column string, names []string) {
	var quoted []string
	for _, name := range names {
		if event.CheckName(column, name) != nil {
			return
		}
		quoted = append(quoted, explain.FilterText(name))
	}
	where := column + " in (" + strings.Join(quoted, ", ") + ")"
	if _, err := filter.ParseWhere(where, time.Now()); err == nil && r.Where == "" {
		r.Where = where
	}
}

// selectName leaves a name that the node would refuse to SQLite.
func (r *eventRead) selectName(c condition) {
	name, ok := c.text()
	if ok && name == "" && c.operator == "=" {
		r.empty = true
	}
	check := event.CheckStream[string]
	if c.column == "type" {
		check = func(what, name string) error {
			return cmp.Or(event.CheckName(what, name), event.CheckSelectedType(name, c.operator == "glob"))
		}
	}
	if !ok || check(c.column, name) != nil {
		return
	}
	fields := map[string]*string{
		"stream =": &r.Stream, "stream glob": &r.StreamPrefix, "type =": &r.Type, "type glob": &r.TypePrefix,
		"subject =": &r.Subject, "correlation =": &r.Correlation, "source =": &r.Source, "actor =": &r.Actor, "id =": &r.EventID,
	}
	*fields[c.column+" "+c.operator] = name
}
