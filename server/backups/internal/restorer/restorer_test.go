package restorer

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/objects/objectstest"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/archive"
)

func TestARestoreEndsWithTheLastWholeCommitAtItsTarget(t *testing.T) {
	t.Parallel()
	h := newHistory(t, 1)
	for _, p := range []event.Position{12, 13, 14, 17, 18, 24, 35, 36, 52, 60} {
		h.restores(Target{Position: p}, p-p%2)
	}
	for target, index := range map[Target]int{{Time: time.Unix(9, 0)}: 10, {Time: time.Unix(9, -1)}: 8, {Time: time.Unix(21, 0)}: 21, {}: 21} {
		want := h.metas[index-1]
		if got := h.restores(target, want.Mark.Last); got.Meta.Hash != want.Hash || got.Hashes == 0 || got.Warnings != nil {
			t.Errorf("a restore to %s gives %+v, want the hash %d", target, got, want.Hash)
		}
	}
	if got := h.restores(Target{}, 60).Base; got != h.bases[1] {
		t.Errorf("the restore begins at %s, not at the newest base", got)
	}
	if problems := h.problems(); problems != "" {
		t.Error(problems)
	}
}

func TestAReplayGoesBackToATargetAfterAFlush(t *testing.T) {
	t.Parallel()
	h := newHistory(t, 1)
	for _, size := range []int{flushBytes / 12, flushBytes / 12, 1, 1} {
		h.write(size)
		h.putEntries()
	}
	h.restores(Target{Position: 81}, 80)
}

func TestATargetOutsideTheArchiveIsRefused(t *testing.T) {
	t.Parallel()
	h := newHistory(t, 1)
	const first, last = "first position within reach is 12 (1970-01-01T00:00:05Z)", "last position within reach is 60 (1970-01-01T00:00:21Z)"
	h.refuses(Target{Time: time.Unix(4, 0)}, "before the oldest base", first)
	h.refuses(Target{Position: 11}, "before the oldest base", first)
	h.refuses(Target{Time: time.Unix(21, 1)}, "after the archive's last write", last)
	h.refuses(Target{Position: 61}, "after the archive's last write", last)
	h.refuses(Target{Time: time.Now().AddDate(500, 0, 0)}, "in the future", last)
}

// withEachDamage runs a test for each way in which the file that pick returns can be damaged.
func withEachDamage(t *testing.T, pick func(*history) archive.File, test func(h *history, how string)) {
	t.Parallel()
	for _, how := range []string{"missing", "cut", "changed", "foreign"} {
		t.Run(how, func(t *testing.T) {
			h := newHistory(t, 1)
			content := h.take(pick(h))
			switch how {
			case "cut":
				content = content[:len(content)/2]
			case "changed":
				content[len(content)/2]++
			case "foreign":
				other := newHistory(t, 2)
				content = other.take(pick(other))
			}
			if how != "missing" {
				check(os.WriteFile(h.path(pick(h)), content, 0o600))
			}
			test(h, how)
		})
	}
}

func TestDamagedEntriesEndTheReachUntilTheNextBase(t *testing.T) {
	slow.Test(t)
	withEachDamage(t, func(h *history) archive.File { return h.entries[2] }, func(h *history, _ string) {
		h.refuses(Target{Position: 25}, "last position within reach is 24 ")
		h.refuses(Target{Time: time.Unix(12, 0)}, "last position within reach is 24 ")
		h.restores(Target{Position: 24}, 24)
		h.restores(Target{}, 60)
		if h.problems() == "" {
			h.Error("verify finds nothing")
		}
		h.take(h.bases[1])
		h.refuses(Target{}, "last position within reach is 24 ")
		h.putRange(h.entries[2].First-1, h.entries[2].Index+2) // by another leader
		h.restores(Target{}, 60)
	})
}

func TestARestoreFallsBackToAnOlderBase(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for kind, pick := range map[string]func(*history) archive.File{
		"base":    func(h *history) archive.File { return h.bases[1] },
		"segment": func(h *history) archive.File { return h.segments[0] },
	} {
		t.Run(kind, func(t *testing.T) {
			withEachDamage(t, pick, func(h *history, how string) {
				got := h.restores(Target{}, 60)
				visible := kind == "segment" || how != "missing"
				const want = "the base at position 36 "
				if got.Base != h.bases[0] || strings.Contains(fmt.Sprint(got.Warnings), want) != visible || strings.Contains(h.problems(), want) != visible {
					h.Errorf("got %+v and the problems %q", got, h.problems())
				}
				h.take(h.entries[2])
				h.refuses(Target{}, "last position within reach is 24 ")
				h.take(h.bases[0])
				h.refuses(Target{}, "no position")
			})
		})
	}
}

func TestOnlyATwinTakesThePlaceOfASegment(t *testing.T) {
	t.Parallel()
	h := newHistory(t, 1)
	h.take(h.bases[0])
	name := h.segments[0].Name
	content := h.take(h.segments[0])
	h.put(name, make([]byte, len(content)))
	name.Epoch, name.Erased = event.Epoch{9}, 1
	h.put(name, content)
	h.refuses(Target{}, "SHA-256")
	name.Erased = 0
	h.put(name, content)
	h.restores(Target{}, 60)
	if problems := h.problems(); problems != "" {
		t.Error(problems)
	}
}

func TestAnotherStateHashEndsTheReach(t *testing.T) {
	t.Parallel()
	h := newHistory(t, 1)
	last := h.entries[4]
	h.take(last)
	h.metas[last.Index-1].Hash++
	h.putRange(last.First, last.Index)
	h.refuses(Target{}, "state hash", "last position within reach is 48 ")
	h.refuses(Target{Position: 50}, "state hash", "last position within reach is 48 ")
	h.restores(Target{Position: 48}, 48)
	if problems := h.problems(); !strings.Contains(problems, "state hash") {
		t.Errorf("verify finds %q", problems)
	}
}

func TestARestoreCanEndBeforeAnEntryThatStopsNodes(t *testing.T) {
	t.Parallel()
	h := newHistory(t, 1)
	h.write(1)
	h.write(1)
	h.log[len(h.log)-1].Data = []byte("no entry")
	h.putEntries()
	h.refuses(Target{}, "cannot be decoded", "last position within reach is 66 ")
	h.restores(Target{Position: 66}, 66)
	h.restores(Target{Position: 62}, 62)
}

func TestARestoreWarnsOfALaterErasure(t *testing.T) {
	t.Parallel()
	h := newHistory(t, 1)
	name := h.bases[1].Name
	name.Erasure = 30
	h.put(name, h.take(h.bases[1]))
	for p, want := range map[event.Position]bool{28: true, 30: false} {
		if got := h.restores(Target{Position: p}, p).Warnings; strings.Contains(fmt.Sprint(got), "erase them again") != want {
			t.Errorf("a restore to %d warns %q", p, got)
		}
	}
}

func TestNeitherAnOutageNorExpiredFilesAreDamage(t *testing.T) {
	t.Parallel()
	h := newHistory(t, 1)
	store := objectstest.Wrap(h.store)
	s := must(Open(t.Context(), Config{Store: store}))
	h.take(h.bases[0])
	h.take(h.entries[2])
	if problems := must(s.Verify(t.Context(), t.TempDir())).Problems; problems != nil {
		t.Error(problems)
	}
	store.Set(objectstest.Away)
	if _, err := s.Fill(t.Context(), nil, t.TempDir()); !errors.Is(err, objects.ErrUnavailable) {
		t.Errorf("got %v", err)
	}
}

func TestTheEpochIsNeverGuessed(t *testing.T) {
	t.Parallel()
	// Epoch n has a base at second n.
	epoch := func(n byte, next ...byte) *archive.Catalog {
		c := &archive.Catalog{Epoch: event.Epoch{n}, Bases: []archive.File{{Name: archive.Name{Index: 1, Stamp: int64(n) * 1e9}}}}
		for _, n := range next {
			c.Marks = append(c.Marks, archive.File{Name: archive.Name{Next: event.Epoch{n}}})
		}
		return c
	}
	type all = []*archive.Catalog
	for name, test := range map[string]struct {
		all         all
		target      Target
		named, want byte
	}{
		"empty":                {},
		"two clusters":         {all: all{epoch(1), epoch(2)}},
		"one has the time":     {all: all{epoch(1), epoch(5)}, target: Target{Time: time.Unix(1, 0)}},
		"named":                {all: all{epoch(1, 2), epoch(2)}, named: 1, want: 1},
		"another is named":     {all: all{epoch(1)}, named: 2},
		"taken over twice":     {all: all{epoch(1, 2), epoch(2, 3), epoch(3)}, want: 3},
		"after the takeover":   {all: all{epoch(1, 2), epoch(2)}, target: Target{Time: time.Unix(2, 0)}, want: 2},
		"before the takeover":  {all: all{epoch(1, 2), epoch(2)}, target: Target{Time: time.Unix(1, 0)}},
		"a position":           {all: all{epoch(1, 2), epoch(2)}, target: Target{Position: 9}},
		"two copies took over": {all: all{epoch(1, 2, 3), epoch(2), epoch(3)}},
		"beside a stranger":    {all: all{epoch(1, 2), epoch(3)}},
	} {
		var got byte
		c, err := pickEpoch(test.all, event.Epoch{test.named}, test.target)
		if err == nil {
			got = c.Epoch[0]
		}
		if got != test.want {
			t.Errorf("%s: got epoch %d, want %d (%v)", name, got, test.want, err)
		}
	}
}

func TestASegmentShowsThatTheNewestEntriesAreLost(t *testing.T) {
	t.Parallel()
	h := newHistory(t, 1)
	h.putBase()
	for _, f := range slices.Concat(h.entries[1:], h.bases[1:], h.segments[1:]) { // the one segment begins at position 1
		h.take(f)
	}
	if got := h.restores(Target{}, 12).Warnings; !strings.Contains(fmt.Sprint(got), "had writes after position 12") {
		t.Errorf("the restore warns %q", got)
	}
}
