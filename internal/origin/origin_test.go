package origin

import (
	"math"
	"slices"
	"testing"

	"github.com/edri-io/edri/event"
)

func TestAnOriginKeepsTheFirstPositionAndAllClusters(t *testing.T) {
	t.Parallel()
	a, b, c := event.Epoch{1}, event.Epoch{2}, event.Epoch{3}
	o := string(Extend(nil, string(Extend(nil, "", a, 300)), b, 7))
	if got, want := Text(o), a.String()+":300"; got != want {
		t.Errorf("text is %q, want %q", got, want)
	}
	if got := Route(o); !slices.Equal(got, []string{a.String(), b.String()}) {
		t.Errorf("route is %q", got)
	}
	if !Passed(o, a) || !Passed(o, b) || Passed(o, c) || Passed("", a) || Last(o) != b || Links(o) != 2 || Check(o) != nil {
		t.Errorf("origin %x is misread", o)
	}
	for _, bad := range []string{"", "\x01", o[:len(o)-1], "\xff\xff", o + string(make([]byte, 7*idBytes))} {
		if Check(bad) == nil {
			t.Errorf("origin %x passes", bad)
		}
	}
}

func TestAWayChangesWithTheEpochAndWithEachLink(t *testing.T) {
	t.Parallel()
	site, hub := Lineage{{event.Epoch{1}, 0}}, Lineage{{event.Epoch{2}, 0}}
	restored := append(site[:1:1], Branch{event.Epoch{3}, 50})
	way := func(from Lineage, first, second uint64, position event.Position) string {
		o := string(Copy(nil, string(Copy(nil, "", from, first, position)), hub, second, 7))
		way, got := Way(o)
		if got != position || Text(o) != site.Cluster().String()+":"+position.String() || Links(o) != 2 || Last(o) != hub.Cluster() {
			t.Errorf("origin %x is misread", o)
		}
		return way
	}
	want := way(site, 1, 2, 1)
	if way(site, 1, 2, 300) != want || way(restored, 1, 2, 50) != want {
		t.Error("events of one epoch and the same links have different ways")
	}
	if way(restored, 1, 2, 51) == want || way(site, 3, 2, 1) == want || way(site, 1, 3, 1) == want {
		t.Error("another epoch or link has the same way")
	}
}

func TestLineagesShareThePositionsBeforeTheFirstRestoreThatPartsThem(t *testing.T) {
	t.Parallel()
	first := Lineage{{event.Epoch{1}, 0}}
	second := append(first[:1:1], Branch{event.Epoch{2}, 50})
	third := append(second[:2:2], Branch{event.Epoch{3}, 80})
	sibling := append(first[:1:1], Branch{event.Epoch{4}, 20})
	for _, c := range []struct {
		a, b Lineage
		want event.Position
	}{{first, first, math.MaxUint64}, {first, second, 50}, {first, third, 50}, {second, third, 80}, {third, sibling, 20}} {
		if got, back := c.a.Shared(c.b), c.b.Shared(c.a); got != c.want || back != c.want {
			t.Errorf("%v and %v share %d and %d, want %d", c.a, c.b, got, back, c.want)
		}
	}
	encoded := third.Append(nil)
	if got, err := ParseLineage(encoded); err != nil || !slices.Equal(got, third) {
		t.Errorf("parsed %v, %v", got, err)
	}
	if _, err := ParseLineage(encoded[:len(encoded)-1]); err == nil {
		t.Error("a cut lineage passes")
	}
}
