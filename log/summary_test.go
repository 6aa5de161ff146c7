package log

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/edri-io/edri/store"
)

// summarizeAll writes the missing summaries, and returns how many.
func summarizeAll(j *Journal) (wrote int, err error) {
	for more := true; more && err == nil; wrote++ {
		more, err = j.Summarize()
	}
	return wrote - 1, err
}

func requireSummarized(t testing.TB, j *Journal, want int) {
	t.Helper()
	if wrote, err := summarizeAll(j); wrote != want || err != nil {
		t.Fatalf("wrote %d summaries, want %d: %v", wrote, want, err)
	}
}

// summarizedPlay is a closed journal of four sealed segments with their summaries, and an active one.
func summarizedPlay(t *testing.T) (p *play, files []string) {
	t.Helper()
	p, _ = purgedPlay(t)
	j := mustOpen(t, p.dir, p.mark(90), p.cfg)
	requireSummarized(t, j, 4)
	for _, s := range j.Segments()[:4] {
		files = append(files, summaryPath(p.dir, s.First))
	}
	must(t, j.Close())
	return p, files
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// requireEachFound queries each record by the correlation id that only it has.
func (p *play) requireEachFound(t *testing.T, j *Journal) {
	t.Helper()
	for i := range p.records {
		requireSame(t, mustCollect(t, j, Query{Correlation: fmt.Sprint("c", i)}), p.records[i:i+1])
	}
}

func TestAQueryOpensOnlySegmentsThatMayHaveItsNames(t *testing.T) {
	t.Parallel()
	p, _ := summarizedPlay(t)
	p.cfg.MaxOpen = 10
	for _, c := range []struct {
		query  Query
		opened int
	}{
		{Query{Correlation: "c30"}, 1},
		{Query{Correlation: "c30", Stream: "s0", Reverse: true}, 1},
		{Query{Stream: "absent"}, 0},
		{Query{Stream: "t1"}, 0}, // a type has that name
		{Query{Types: []string{"absent", "s1"}}, 0},
		{Query{Types: []string{"absent", "t1"}}, 4},
		{Query{TypePrefix: "absent"}, 4},
	} {
		j := mustOpen(t, p.dir, p.mark(90), p.cfg)
		requireSummarized(t, j, 0)
		j.pool = newPool(10) // Open has used all segments
		for _, s := range j.current.Load().segments {
			s.pool = j.pool
		}
		want := slices.DeleteFunc(slices.Clone(p.records), func(r Record) bool { return !c.query.Matches(r) })
		requireSame(t, mustCollect(t, j, c.query), want)
		if got := j.pool.order.Len(); got != c.opened {
			t.Errorf("%+v opened %d sealed segments, want %d", c.query, got, c.opened)
		}
		must(t, j.Close())
	}
}

func TestADamagedSummaryHidesNothingAndIsWrittenAgain(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(own, other []byte) []byte{
		"empty":           func([]byte, []byte) []byte { return nil },
		"cut in a block":  func(own, _ []byte) []byte { return own[:summaryBlock-1] },
		"zeros":           func(own, _ []byte) []byte { return make([]byte, len(own)) },
		"longer":          func(own, _ []byte) []byte { return slices.Concat(own, own) },
		"another segment": func(_, other []byte) []byte { return other },
		"a lost bit": func(own, _ []byte) []byte {
			i := slices.IndexFunc(own, func(b byte) bool { return b != 0 })
			own[i] &= own[i] - 1
			return own
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, files := summarizedPlay(t)
			own, err := os.ReadFile(files[1])
			must(t, err)
			other, err := os.ReadFile(files[2])
			must(t, err)
			must(t, os.WriteFile(files[1], damage(own, other), 0o600))
			j := mustOpen(t, p.dir, p.mark(90), p.cfg)
			p.requireEachFound(t, j)
			requireSummarized(t, j, 1)
			p.requireEachFound(t, j)
		})
	}
}

func TestASummaryThatIsCutWhileItIsMappedHidesNothing(t *testing.T) {
	t.Parallel()
	p, files := summarizedPlay(t)
	j := mustOpen(t, p.dir, p.mark(90), p.cfg)
	p.requireEachFound(t, j)
	must(t, os.Truncate(files[1], 0))
	p.requireEachFound(t, j)
	requireSummarized(t, j, 1)
}

func TestADamagedListIsNotSummarized(t *testing.T) {
	t.Parallel()
	p, _ := purgedPlay(t)
	j := mustOpen(t, p.dir, p.mark(90), p.cfg)
	path := j.current.Load().segments[0].path
	must(t, j.Close())
	file, err := os.ReadFile(path)
	must(t, err)
	must(t, os.WriteFile(path, bytes.ReplaceAll(file, []byte("nc1\x00"), []byte("nc2\x00")), 0o600))
	if _, err := summarizeAll(mustOpen(t, p.dir, p.mark(90), p.cfg)); !errors.Is(err, store.ErrCorrupt) {
		t.Errorf("got %v, want damage", err)
	}
}

// Whoever reads the old file could guess the names of erased events.
func TestAnErasureOutdatesSummaries(t *testing.T) {
	t.Parallel()
	p, _ := summarizedPlay(t)
	purges := new(Purges)
	purges.Set("s1", 2)
	j := mustOpen(t, p.dir, p.mark(90), p.cfg)
	j.Retain(1, purges)
	excluded := func() bool {
		s := &j.current.Load().segments[0]
		return s.summary.excludes(&s.header, &Query{Correlation: "c1"})
	}
	if excluded() {
		t.Fatal("the summary lacks the purged event before the erasure")
	}
	must(t, j.Erase(t.Context(), p.mark(90).Segment, nil))
	requireSummarized(t, j, 1)
	if !excluded() {
		t.Error("the summary still has the name of an erased event")
	}
}

func TestSummariesGoWithTheirSegments(t *testing.T) {
	t.Parallel()
	p, files := summarizedPlay(t)
	must(t, os.WriteFile(store.TempPath(files[3]), nil, 0o600)) // left by a crash
	j := mustOpen(t, p.dir, p.mark(90), p.cfg)
	requireSummarized(t, j, 0)
	older := j.View()
	defer older.Close()
	mark := p.mark(90)
	mark.First = j.Segments()[2].First
	j.Retain(mark.First, nil)
	must(t, j.Remove(mark))
	requireSummarized(t, j, 0)
	if left, err := filepath.Glob(summaryDir(p.dir) + "/*"); err != nil || !slices.Equal(left, files[2:]) {
		t.Errorf("got %q, %v; want %q", left, err, files[2:])
	}
	if r := older.Read(Query{Correlation: "c1"}); r.Next() || compactedAt(r.Err()) != mark.First {
		t.Errorf("a reader from before got %v, want compacted", r.Err())
	}
}

func TestFewAbsentNamesPassASummary(t *testing.T) {
	t.Parallel()
	const names = 100_000
	var h header
	b := newBlocks(names)
	for i := range names {
		b.add(keyOf(className, fmt.Sprint("order/", i)))
	}
	b.seal(&h)
	passed := 0
	for i := range 2 * names {
		lacks, intact := b.lacks(&h, keyOf(className, fmt.Sprint("order/", i)))
		if !intact || lacks && i < names {
			t.Fatalf("name %d: lacks %t, intact %t", i, lacks, intact)
		}
		if !lacks && i >= names {
			passed++
		}
	}
	if passed > names/160 {
		t.Errorf("%d of %d absent names passed", passed, names)
	}
}

// Summaries are released files: another hash or layout needs another summaryVersion, or old files hide events.
func TestTheBytesOfASummaryStay(t *testing.T) {
	t.Parallel()
	b := newBlocks(namesInBlock)
	for i := range namesInBlock {
		b.add(keyOf(className, fmt.Sprint("order/", i)))
		b.add(keyOf(classType, fmt.Sprint("type.", i)))
	}
	b.seal(&header{digest: digest{1, 2, 3}, erased: 4})
	if got := fmt.Sprintf("%x", sha256.Sum256(b)); got != "04184a9f05ff5bd8c0359266419af8a70d6b795d5c15c03ae2996142f7946802" {
		t.Errorf("the SHA-256 is %s", got)
	}
}

// BenchmarkRareName reads the events of one correlation id from 300 sealed segments, which are more
// than stay open.
func BenchmarkRareName(b *testing.B) {
	n := newNode(64 << 10)
	j := mustOpen(b, b.TempDir()+"/journal", Mark{}, Config{})
	for len(j.Segments()) <= 300 {
		var records []Record
		for range 1000 {
			records = append(records, n.record(spec{correlation: fmt.Sprint(n.mark.Last / 10)}))
		}
		j.Append(records, n.mark)
		mustFlush(b, j)
	}
	read := func(b *testing.B) {
		for i := 0; b.Loop(); i++ {
			if got := mustCollect(b, j, Query{Correlation: fmt.Sprint(i % 10_000)}); len(got) != 10 {
				b.Fatalf("got %d events", len(got))
			}
		}
	}
	b.Run("without summaries", read)
	_, err := summarizeAll(j)
	must(b, err)
	b.Run("with summaries", read)
}
