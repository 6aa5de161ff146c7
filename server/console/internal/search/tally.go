package search

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/server/console/internal/show"
	"github.com/edri-io/edri/server/console/internal/ui"
	"github.com/edri-io/edri/server/explain"
)

// These bound the memory of a tally, however many events it counts.
const (
	maxBars       = 120
	maxGroups     = 1000
	maxGroupBytes = 256 // of a group's value; a longer one is cut, and told from others by its hash
)

// barWidth is a number of seconds or of months. Bars are numbered from the year 0 on, in UTC.
type barWidth struct {
	name            string
	seconds, months int64
	layout          string // of a bar's time
}

const minuteLayout = "2006-01-02 15:04"

// Each bar of one width lies within one bar of the next, so bars can be merged without their events.
var barWidths = []barWidth{
	{"second", 1, 0, time.DateTime}, {"5 seconds", 5, 0, time.DateTime}, {"15 seconds", 15, 0, time.DateTime},
	{"minute", 60, 0, minuteLayout}, {"5 minutes", 5 * 60, 0, minuteLayout}, {"15 minutes", 15 * 60, 0, minuteLayout},
	{"hour", 3600, 0, minuteLayout}, {"3 hours", 3 * 3600, 0, minuteLayout}, {"day", 24 * 3600, 0, time.DateOnly},
	{"month", 0, 1, "2006-01"}, {"year", 0, 12, "2006"}, {"10 years", 0, 120, "2006"}, {"100 years", 0, 1200, "2006"},
}

var yearZero = time.Date(0, 1, 1, 0, 0, 0, 0, time.UTC)

// bar returns the number of the bar that has a time.
func (w barWidth) bar(t time.Time) int64 {
	if w.months == 0 {
		return (t.Unix() - yearZero.Unix()) / w.seconds
	}
	year, month, _ := t.UTC().Date()
	return (int64(year)*12 + int64(month-1)) / w.months
}

// start returns the first time of a bar.
func (w barWidth) start(bar int64) time.Time {
	if w.months == 0 {
		return time.Unix(yearZero.Unix()+bar*w.seconds, 0).UTC()
	}
	return yearZero.AddDate(0, int(bar*w.months), 0)
}

// series counts events in all, and for each bar.
type series struct {
	hits   int
	bars   map[int64]int
	last   event.Position // that was counted
	newest event.Position
}

// groupValue is a type, a stream, or a value of the data as a filter writes it.
type groupValue struct {
	text string
	hash [sha256.Size]byte // of a text that was cut; else zero
}

// Tally counts events by time and by group. The counts of its groups are exact: it keeps the first maxGroups
// groups that it meets, and never drops one.
type Tally struct {
	OwnTime bool   // count by the event's own time, not by its commit
	groupBy string // "type", "stream", a path, or empty
	path    *filter.Path

	width            int // in barWidths
	earliest, latest time.Time
	all              series
	groups           map[groupValue]*series // nil without groupBy

	timeless  int  // events without a time
	valueless int  // events without a value at the path
	overflows bool // there are more than maxGroups groups
	overlaps  bool // an event has several values
}

// NewTally returns an empty tally. groupBy is "type", "stream", a path in the data, or empty.
func NewTally(ownTime bool, groupBy string) (*Tally, error) {
	t := &Tally{OwnTime: ownTime, groupBy: groupBy, all: series{bars: map[int64]int{}}}
	var err error
	switch {
	case groupBy == "":
		return t, nil
	case strings.HasPrefix(groupBy, "data"):
		t.path, err = filter.ParsePath(groupBy)
	case groupBy != "type" && groupBy != "stream":
		err = event.Errorf(event.CodeInvalid, "cannot group by %q: write type, stream, or a path such as data.country", show.Short(80, groupBy))
	}
	t.groups = map[groupValue]*series{}
	return t, err
}

func (t *Tally) add(e *event.Recorded) {
	at := e.Stamp
	if t.OwnTime && !e.Time.IsZero() {
		at = e.Time
	}
	if t.OwnTime && e.Time.IsZero() {
		t.timeless++
	}
	t.include(at)
	t.count(&t.all, e.Position, at)
	if t.groups == nil {
		return
	}
	values := t.valuesOf(e)
	if len(values) == 0 {
		t.valueless++
	}
	for _, value := range values {
		t.overlaps = t.overlaps || value != values[0]
		if g := t.group(value); g != nil && g.last != e.Position {
			t.count(g, e.Position, at)
		}
	}
}

func (t *Tally) count(s *series, p event.Position, at time.Time) {
	s.hits++
	s.last = p
	s.newest = max(s.newest, p)
	s.bars[barWidths[t.width].bar(at)]++
}

// include widens the bars until at most maxBars of them reach over all times.
func (t *Tally) include(at time.Time) {
	if t.earliest.IsZero() || at.Before(t.earliest) {
		t.earliest = at
	}
	if t.latest.IsZero() || at.After(t.latest) {
		t.latest = at
	}
	for ; t.width < len(barWidths)-1; t.width++ {
		narrow, wide := barWidths[t.width], barWidths[t.width+1]
		if narrow.bar(t.latest)-narrow.bar(t.earliest) < maxBars {
			return
		}
		t.all.merge(narrow, wide)
		for _, g := range t.groups {
			g.merge(narrow, wide)
		}
	}
}

func (s *series) merge(narrow, wide barWidth) {
	merged := map[int64]int{}
	for bar, hits := range s.bars {
		merged[wide.bar(narrow.start(bar))] += hits
	}
	s.bars = merged
}

// valuesOf returns the values that an event is grouped by. Values that a filter finds equal have one text, and so
// have all spellings of a time.
func (t *Tally) valuesOf(e *event.Recorded) []string {
	switch {
	case t.groupBy == "type":
		return []string{e.Type}
	case t.groupBy == "stream":
		return []string{e.Stream}
	case !event.IsJSONType(e.DataContentType):
		return nil
	}
	return ui.RowsOf(t.path.Values(e.Data), func(raw []byte) string {
		switch raw[0] {
		case '"':
			text := string(filter.Unquote(raw))
			if at, isTime := timeOfDay(text); isTime {
				text = at.UTC().Format(time.RFC3339Nano)
			}
			return explain.FilterText(text)
		case '{', '[':
			return filter.CanonicalJSON(withSortedKeys(raw))
		case 't', 'f', 'n':
			return string(raw)
		}
		return filter.CanonicalNumber(raw)
	})
}

// condition returns the filter that selects the group of a path's value. Only the ordering operators compare times.
func (t *Tally) condition(value string) string {
	if _, isTime := timeOfDay(strings.Trim(value, `"`)); isTime {
		return t.groupBy + " >= " + value + " and " + t.groupBy + " <= " + value
	}
	return t.groupBy + " = " + value
}

// timeOfDay reads a date with a time of day. Without an offset it is in UTC, as in a filter.
func timeOfDay(text string) (time.Time, bool) {
	if len(text) <= len(time.DateOnly) || text[4] != '-' { // most strings are no times, and parsing is slow
		return time.Time{}, false
	}
	at, err := event.ParseTime(text)
	return at, err == nil
}

// withSortedKeys sorts the keys of all objects in a JSON value. A value that it cannot decode is returned as it is.
func withSortedKeys(raw []byte) []byte {
	if !bytes.ContainsRune(raw, '{') {
		return raw
	}
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber() // float64 would merge large integers
	var value any
	if err := decoder.Decode(&value); err != nil {
		return raw
	}
	sorted, err := json.Marshal(value)
	if err != nil {
		return raw
	}
	return sorted
}

// group returns the series of a value, or nil if there is no room for another.
func (t *Tally) group(text string) *series {
	value := groupValue{text: text}
	if len(text) > maxGroupBytes {
		value = groupValue{strings.ToValidUTF8(text[:maxGroupBytes], "") + "…", sha256.Sum256([]byte(text))}
	}
	if g, ok := t.groups[value]; ok {
		return g
	}
	if len(t.groups) == maxGroups {
		t.overflows = true
		return nil
	}
	value.text = strings.Clone(value.text) // it may be a part of a large event
	t.groups[value] = &series{bars: map[int64]int{}}
	return t.groups[value]
}
