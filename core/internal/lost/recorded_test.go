package lost

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
)

func TestRangesNeverForgetAPositionAndKeepTheNewestExact(t *testing.T) {
	t.Parallel()
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		var lost Lost
		var added []event.Position
		for range random.IntN(300) {
			from := event.Position(1 + random.IntN(2000))
			to := from + event.Position(random.IntN(3))
			lost.Positions.Add(from, to)
			for p := from; p <= to; p++ {
				added = append(added, p)
			}
		}
		slices.Sort(added)
		added = slices.Compact(added)
		slices.Reverse(added)
		all := lost.Positions.Newest(3000)
		if missing := slices.IndexFunc(added, func(p event.Position) bool { return !slices.Contains(all, p) }); missing >= 0 {
			t.Fatalf("seed %d: position %d is forgotten", seed, added[missing])
		}
		if n := min(len(added), 50); !slices.Equal(all[:n], added[:n]) || len(lost.Positions) > maxRanges {
			t.Fatalf("seed %d: %d ranges end with %v, want %v", seed, len(lost.Positions), all[:n], added[:n])
		}
		if got, err := Parse(lost.Append(nil)); err != nil || !reflect.DeepEqual(got, lost) {
			t.Fatalf("seed %d: decoded %v, %v, want %v", seed, got, err, lost)
		}
	}
}

func lossAt(p event.Position, by Cause, after time.Duration) Recorded {
	return Recorded{Lost: Lost{Events: 1, Positions: Ranges{{p, p}}}, By: by, Number: uint64(p), Stamp: int64(after)}
}

func TestLossesOfOneKindAreMergedIfTheyAreCloseInTime(t *testing.T) {
	t.Parallel()
	var list []Recorded
	for _, l := range []Recorded{lossAt(1, ByRule, 0), lossAt(2, ByRetention, 1), lossAt(3, ByRule, time.Second), lossAt(4, ByRule, time.Hour)} {
		list = WithLoss(list, l, nil)
	}
	var got []string
	for _, l := range list {
		got = append(got, fmt.Sprint(l.Number, " ", l.By, " ", l.Events, l.Positions))
	}
	if want := []string{"2 retention 1 [{2 2}]", "3 rule 2 [{1 1} {3 3}]", "4 rule 1 [{4 4}]"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAFullListOfLossesKeepsAllEvents(t *testing.T) {
	t.Parallel()
	const count = 3 * maxRecordedLosses
	var list []Recorded
	number := uint64(count)
	seen := map[uint64]uint64{} // the count of events that a number has stood for
	for p := range event.Position(count) {
		l := lossAt(p+1, []Cause{ByPurge, ByFilter}[p%2], time.Duration(p)*time.Hour)
		l.Reader = uint64(min(p, count/2))
		list = WithLoss(list, l, func() uint64 { number++; return number })
		for _, l := range list {
			if was, known := seen[l.Number]; known && was != l.Events {
				t.Fatalf("loss %d has grown from %d to %d events, and keeps its number", l.Number, was, l.Events)
			}
			seen[l.Number] = l.Events
		}
	}
	var sum Lost
	for _, l := range list {
		sum.Add(l.Lost)
	}
	if len(list) != maxRecordedLosses || !reflect.DeepEqual(sum, Lost{Events: count, Positions: Ranges{{1, count}}}) {
		t.Errorf("%d losses have %v", len(list), sum)
	}
}
