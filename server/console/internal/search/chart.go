package search

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/server/console/internal/ui"
)

const (
	// groupsShown is how many groups the page lists, and groupsDrawn how many of them have a color.
	groupsShown = 10
	groupsDrawn = 5
	// minSlots keeps a few bars from becoming very wide.
	minSlots = 12
)

// hitsChart is a tally as a page shows it. Places and sizes are percentages of the picture.
type hitsChart struct {
	Width    string // of a bar, such as "5 minutes"
	From, To string // the times at the two ends of the axis
	Top      int    // the count at the top of the axis
	Bars     []hitsBar
	Groups   []hitsGroup // the largest first
	Drawn    []hitsGroup // the groups that have a part in each bar

	OtherGroups, OtherHits int // OtherHits is 0 if groups overlap
	Timeless, Valueless    int
	Overflows, Overlaps    bool
}

type hitsBar struct {
	Time, Link string
	Hits       int
	X, Width   string
	Parts      []barPart // of the drawn groups, and then the rest
}

type barPart struct {
	Hits             int
	Color, Y, Height string
}

type hitsGroup struct {
	Value, Color, Share string
	Link                string // empty: no filter selects the value
	Hits                int
	example             event.Position
}

func percentOf(part, whole float64) string { return fmt.Sprintf("%.2f%%", 100*part/whole) }

func newHitsChart(v *ui.Visit, t *Tally, q client.Query) hitsChart {
	c := hitsChart{Timeless: t.timeless, Valueless: t.valueless, Overflows: t.overflows, Overlaps: t.overlaps}
	links := narrowing{v, t, q}
	values := slices.SortedFunc(maps.Keys(t.groups), func(a, b groupValue) int {
		return cmp.Or(t.groups[b].hits-t.groups[a].hits, strings.Compare(a.text, b.text), slices.Compare(a.hash[:], b.hash[:]))
	})
	var drawn []*series
	others := t.all.hits - t.valueless
	for i, value := range values[:min(len(values), groupsShown)] {
		s := t.groups[value]
		g := hitsGroup{value.text, "rest", percentOf(float64(s.hits), float64(t.all.hits)), links.toGroup(value), s.hits, s.newest}
		if i < groupsDrawn && !t.overlaps { // overlapping groups would be higher than their bar
			g.Color = fmt.Sprint("series", i)
			drawn = append(drawn, s)
		}
		c.Groups = append(c.Groups, g)
		others -= s.hits
	}
	c.Drawn = c.Groups[:len(drawn)]
	c.OtherGroups = len(values) - len(c.Groups)
	if !t.overlaps {
		c.OtherHits = others
	}
	if len(t.all.bars) > 0 {
		c.drawBars(t, drawn, links)
	}
	return c
}

func (c *hitsChart) drawBars(t *Tally, drawn []*series, links narrowing) {
	w := barWidths[t.width]
	last := w.bar(t.latest)
	first := min(w.bar(t.earliest), last+1-minSlots)
	slots := float64(last + 1 - first)
	c.Width = w.name
	c.From, c.To = w.start(first).Format(w.layout), w.start(last).Format(w.layout)
	c.Top = axisTop(slices.Max(slices.Collect(maps.Values(t.all.bars))))
	for _, n := range slices.Sorted(maps.Keys(t.all.bars)) {
		bar := hitsBar{
			Time: w.start(n).Format(w.layout), Link: links.toTimes(w.start(n), w.start(n+1)), Hits: t.all.bars[n],
			X: percentOf(float64(n-first)+0.1, slots), Width: percentOf(0.8, slots),
		}
		top := float64(min(c.Top, 70*bar.Hits)) // one hit among millions stays visible
		below := 0
		stack := func(hits int, color string) {
			below += hits
			bar.Parts = append(bar.Parts, barPart{hits, color, percentOf(top-float64(below), top), percentOf(float64(hits), top)})
		}
		for i, s := range drawn {
			stack(s.bars[n], c.Drawn[i].Color)
		}
		if len(drawn) == 0 {
			stack(bar.Hits, "series0")
		} else {
			stack(bar.Hits-below, "rest")
		}
		c.Bars = append(c.Bars, bar)
	}
}

// Middle is the count halfway up the axis.
func (c hitsChart) Middle() int { return c.Top / 2 }

// axisTop returns a round, even number of at least peak.
func axisTop(peak int) int {
	for unit := 1; ; unit *= 10 {
		for _, n := range []int{2, 4, 6, 8, 10, 12, 16} {
			if n*unit >= peak {
				return n * unit
			}
		}
	}
}

// narrowing makes the addresses of searches for one bar or one group.
type narrowing struct {
	visit *ui.Visit
	tally *Tally
	query client.Query
}

// toTimes selects the times in [from, to).
func (n narrowing) toTimes(from, to time.Time) string {
	if n.tally.OwnTime {
		return n.where(fmt.Sprintf("time >= %q and time < %q", from.Format(time.RFC3339), to.Format(time.RFC3339)))
	}
	var pairs []any
	if from.After(n.query.Since) {
		pairs = append(pairs, "since", from.Format(time.RFC3339))
	}
	if n.query.Until.IsZero() || !to.After(n.query.Until) {
		pairs = append(pairs, "until", to.Add(-time.Nanosecond).Format(time.RFC3339Nano))
	}
	return n.with(pairs...)
}

func (n narrowing) toGroup(value groupValue) string {
	switch {
	case value != groupValue{text: value.text}, strings.HasSuffix(value.text, "*"), strings.ContainsAny(value.text, "\r\n"):
		return "" // a field of the form cannot hold it
	case n.tally.path == nil:
		return n.with(n.tally.groupBy, value.text)
	}
	return n.where(n.tally.condition(value.text))
}

// where adds a condition. It returns "" if the result is no filter.
func (n narrowing) where(condition string) string {
	if where := n.visit.Query("where"); where != "" {
		condition = "(" + where + ") and " + condition
	}
	if _, err := filter.ParseWhere(condition, time.Now()); err != nil {
		return ""
	}
	return n.with("where", condition)
}

func (n narrowing) with(pairs ...any) string {
	own := "show"
	if n.query.HideOwn {
		own = "hide"
	}
	return n.visit.With(append(pairs, "own", own, "from", "", "to", "", "rounds", "")...)
}
