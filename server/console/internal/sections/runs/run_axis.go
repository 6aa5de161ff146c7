package runs

import (
	"cmp"
	"strconv"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

const (
	// attemptsDrawn is how many of a step's last attempts get a bar each.
	attemptsDrawn = 30
	// overviewCells is how many cells the overview of a long timeline has at most.
	overviewCells = 40
)

// axis is the time axis of a page of a timeline.
type axis struct {
	begin, end time.Time
	Ticks      []tick
}

// tick is a label of the axis. X is in percent of the width, as are the fields of bar.
type tick struct{ X, Label string }

type bar struct{ X, Width, Class string }

// newAxis returns the axis for some items. While a run only waits, the axis ends a little after its last
// event, so that days of waiting do not squeeze its work into a point.
func newAxis(t *explain.Timeline, items []explain.Item, fromStart bool) axis {
	a, lasts := axis{begin: items[0].Begin, end: items[0].Begin}, false
	if fromStart {
		a.begin = t.Begin
	}
	cover := func(at time.Time) {
		if at.After(a.end) {
			a.end = at
		} else if !at.IsZero() && at.Before(a.begin) {
			a.begin = at
		}
	}
	for i := range items {
		item := &items[i]
		cover(item.Begin)
		cover(item.End)
		if n := len(item.Attempts); n > 0 {
			cover(item.Attempts[n-1].Begin)
			cover(item.Attempts[n-1].End)
		}
		lasts = lasts || item.End.IsZero()
	}
	span := max(a.end.Sub(a.begin), time.Millisecond)
	if lasts {
		span += span / 4
	}
	a.end = a.begin.Add(span)
	step := tickStep(span)
	first := a.begin.Sub(t.Begin)
	for at := (first + step - 1) / step * step; at < first+span*9/10; at += step {
		a.Ticks = append(a.Ticks, tick{percent(a.share(t.Begin.Add(at))), tickLabel(at)})
	}
	return a
}

// tickStep returns a round duration that divides a span into at most five parts.
func tickStep(span time.Duration) time.Duration {
	const day = 24 * time.Hour
	for _, scale := range []struct {
		unit  time.Duration
		steps []time.Duration
	}{
		{time.Millisecond, []time.Duration{1, 2, 5, 10, 20, 50, 100, 200, 500}},
		{time.Second, []time.Duration{1, 2, 5, 10, 15, 30}},
		{time.Minute, []time.Duration{1, 2, 5, 10, 15, 30}},
		{time.Hour, []time.Duration{1, 2, 3, 6, 12}},
	} {
		for _, n := range scale.steps {
			if n*scale.unit*5 >= span {
				return n * scale.unit
			}
		}
	}
	return (span/5/day + 1) * day
}

func tickLabel(at time.Duration) string {
	if at == 0 {
		return "0"
	}
	return event.FormatDays(at)
}

// share returns the place of a time on the axis, from 0 to 1.
func (a axis) share(at time.Time) float64 {
	return min(max(float64(at.Sub(a.begin))/float64(a.end.Sub(a.begin)), 0), 1)
}

func percent(share float64) string { return strconv.FormatFloat(share*100, 'f', 2, 64) + "%" }

// bar returns the bar of a span. A zero end is the end of the axis.
func (a axis) bar(begin, end time.Time, class string) bar {
	const narrowest = 0.008
	x := min(a.share(begin), 1-narrowest)
	return bar{percent(x), percent(max(a.share(cmp.Or(end, a.end))-x, narrowest)), class}
}

// bars draws an item: the attempts of a step with the waits between them, a wait with its end, or one span.
func (a axis) bars(item *explain.Item, tone string) []bar {
	if len(item.Attempts) == 0 {
		if waits := item.Kind == "timer" || item.Kind == "event" || item.Kind == "pause"; !waits {
			return []bar{a.bar(item.Begin, item.End, tone)}
		}
		bars := []bar{a.bar(item.Begin, item.End, "wait")}
		if !item.End.IsZero() {
			bars = append(bars, a.bar(item.End, item.End, tone))
		}
		return bars
	}
	var bars []bar
	attempts := item.Attempts[max(len(item.Attempts)-attemptsDrawn, 0):]
	last := attempts[len(attempts)-1]
	if len(item.Attempts) > 1 || !last.End.Equal(item.End) {
		bars = append(bars, a.bar(item.Begin, item.End, "wait"))
	}
	for i, attempt := range attempts {
		end, class := attempt.End, "good"
		switch {
		case attempt.Err != nil:
			class = "bad"
		case end.IsZero() && i+1 < len(attempts): // its worker was lost
			end, class = attempts[i+1].Begin, ""
		case end.IsZero():
			end, class = item.End, tone
		}
		bars = append(bars, a.bar(attempt.Begin, end, class))
	}
	return bars
}

// overviewCell stands for the items [First, Last] of a long timeline, counted from 1.
type overviewCell struct {
	First, Last int
	Item        int // the item that its link chooses
	Failed      int
	Current     bool
}

// overviewOf divides a timeline into cells of whole pages.
func overviewOf(t *explain.Timeline, from int) (cells []overviewCell) {
	pages := (len(t.Items) + itemsShown - 1) / itemsShown
	size := (pages + overviewCells - 1) / overviewCells * itemsShown
	for lo := 0; lo < len(t.Items); lo += size {
		hi := min(lo+size, len(t.Items))
		cell := overviewCell{First: lo + 1, Last: hi, Item: lo + 1, Current: lo <= from && from < hi}
		for i := hi - 1; i >= lo; i-- {
			if t.Items[i].Failed() {
				cell.Item, cell.Failed = i+1, cell.Failed+1
			}
		}
		cells = append(cells, cell)
	}
	return cells
}
