package search

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
)

func TestMergedBarsEqualADirectCount(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	for seconds := int64(1); seconds < 1<<38; seconds *= 2 {
		counts, _ := NewTally(true, "type")
		times := make([]time.Time, 200)
		for i := range times {
			times[i] = time.Unix(random.Int64N(1+seconds*int64(i)/200)-1000, 0).In(time.FixedZone("", 19800))
			counts.add(&event.Recorded{Position: event.Position(i + 1), Event: event.Event{Type: "t", Time: times[i]}})
		}
		w, want := barWidths[counts.width], map[int64]int{}
		for _, at := range times {
			bar := w.bar(at)
			want[bar]++
			if at.Before(w.start(bar)) || !at.Before(w.start(bar+1)) {
				t.Fatalf("%v is not in the %s from %v", at, w.name, w.start(bar))
			}
		}
		if len(want) > maxBars || !maps.Equal(counts.all.bars, want) || !maps.Equal(counts.group("t").bars, want) {
			t.Fatalf("per %s: got %v, want %v in at most %d bars", w.name, counts.all.bars, want, maxBars)
		}
	}
}

func TestGroupsAreExactAndBounded(t *testing.T) {
	t.Parallel()
	counts, err := NewTally(true, "data[*]")
	if err != nil {
		t.Fatal(err)
	}
	add := func(data string) {
		counts.add(&event.Recorded{Position: event.Position(counts.all.hits + 1), Event: event.Event{Data: []byte(data)}})
	}
	long := `"` + strings.Repeat("ä", 1000)
	for _, data := range []string{`[70.5,70.50]`, `["70.5",null]`, `["\u00370.5"]`, `[]`, `[1,`, `[` + long + `a"]`, `[` + long + `b"]`} {
		add(data)
	}
	for i := range 2 * maxGroups {
		add(fmt.Sprintf("[%d]", 1<<53+int64(i)))
	}
	add(`[7.05e1]`)
	for value, want := range map[string]int{`70.5`: 2, `"70.5"`: 2, `null`: 1, long + `a"`: 1, "9007199254740993": 1} {
		if g := counts.group(value); g == nil || g.hits != want {
			t.Errorf("%.20s: got %+v, want %d hits", value, g, want)
		}
	}
	if len(counts.groups) != maxGroups || !counts.overflows || !counts.overlaps || counts.valueless != 2 || counts.timeless != counts.all.hits {
		t.Errorf("got %d groups, overflow %t, overlap %t, %d without a value, %d without a time",
			len(counts.groups), counts.overflows, counts.overlaps, counts.valueless, counts.timeless)
	}
}

func TestTheTableOfSearchesIsBounded(t *testing.T) {
	t.Parallel()
	for grouped, want := range map[bool]int{true: maxGroupedSearches, false: maxSearches} {
		var table Table
		inUse := table.get("in use", grouped)
		for i := range 2 * want {
			table.get(fmt.Sprint(i), grouped)
			if table.get("in use", grouped) != inUse || len(table.kept) > want {
				t.Fatalf("got %d searches, want at most %d with the one in use", len(table.kept), want)
			}
		}
	}
}

func TestEqualArraysAreOneGroup(t *testing.T) {
	t.Parallel()
	counts, err := NewTally(false, "data.tags")
	if err != nil {
		t.Fatal(err)
	}
	for i, tags := range []string{`["ä b",-1.5,true]`, `[ "\u00e4 b", -1.50, true ]`, `["äb",-1.5,true]`} {
		counts.add(&event.Recorded{Position: event.Position(i + 1), Event: event.Event{Data: []byte(`{"tags":` + tags + `}`)}})
	}
	if hits := counts.group(`["ä b",-1.5,true]`).hits; hits != 2 || len(counts.groups) != 2 {
		t.Errorf("got %d hits and %d groups, want 2 of each", hits, len(counts.groups))
	}
}

func TestTheOrderOfKeysDoesNotSplitAGroup(t *testing.T) {
	t.Parallel()
	counts, err := NewTally(false, "data.item")
	if err != nil {
		t.Fatal(err)
	}
	items := []string{
		`{"id":9007199254740993,"parts":[{"a":"<","b":1.5}]}`,
		`{"parts":[{"b":1.50,"a":"<"}],"id":9007199254740993}`,
		`{"id":9007199254740992,"parts":[{"a":"<","b":1.5}]}`,
	}
	for i, item := range items {
		counts.add(&event.Recorded{Position: event.Position(i + 1), Event: event.Event{Data: []byte(`{"item":` + item + `}`)}})
	}
	hits := counts.group(items[0]).hits
	if hits != 2 || len(counts.groups) != 2 {
		t.Errorf("got %d hits and %d groups, want 2 of each", hits, len(counts.groups))
	}
}

func TestTheSpellingOfATimeDoesNotSplitAGroup(t *testing.T) {
	t.Parallel()
	counts, err := NewTally(false, "data.at")
	if err != nil {
		t.Fatal(err)
	}
	for i, at := range []string{"2026-01-05T12:00:00Z", "2026-01-05T14:00:00.000+02:00", "2026-01-05 12:00", "2026-01-05"} {
		counts.add(&event.Recorded{Position: event.Position(i + 1), Event: event.Event{Data: []byte(`{"at":"` + at + `"}`)}})
	}
	const noon = `"2026-01-05T12:00:00Z"`
	if hits := counts.group(noon).hits; hits != 3 || counts.group(`"2026-01-05"`).hits != 1 {
		t.Errorf("got %d hits and %d groups, want 3 and 2", hits, len(counts.groups))
	}
	if got, want := counts.condition(noon), "data.at >= "+noon+" and data.at <= "+noon; got != want {
		t.Errorf("got the condition %s, want %s", got, want)
	}
}
