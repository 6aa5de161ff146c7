package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/servertest"
)

// document is a file that people work on: lines are added, taken out, spoiled and
// mended, between imports and while they run.
type document struct {
	rng   *rand.Rand
	lines []string // with an event each
	bad   map[int]bool
	ids   int
}

func (d *document) line() string {
	d.ids++
	return fmt.Sprintf(`{"specversion":"1.0","id":"%d","source":"/s%d","type":"t","subject":"%d"}`, d.ids, d.ids%3, d.ids%7)
}

// edit changes the document a little.
func (d *document) edit() {
	i := d.rng.IntN(len(d.lines))
	switch d.rng.IntN(5) {
	case 0:
		d.lines = slices.Insert(d.lines, i, d.line())
	case 1:
		d.lines = slices.Delete(d.lines, i, i+1)
	case 2:
		for range d.rng.IntN(400) {
			d.lines = append(d.lines, d.line())
		}
	case 3:
		d.rng.Shuffle(len(d.lines), func(i, j int) { d.lines[i], d.lines[j] = d.lines[j], d.lines[i] })
	}
	clear(d.bad)
	for range d.rng.IntN(4) { // lines that were bad before are mended
		d.bad[d.rng.IntN(len(d.lines))] = true
	}
}

func (d *document) text() string {
	var b strings.Builder
	for i, l := range d.lines {
		if d.bad[i] {
			l = l[:len(l)-1]
		}
		b.WriteString(l + "\n")
	}
	return b.String()
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(b []byte) (int, error) { return f(b) }

// However often a file is changed, interrupted and imported again, under whatever names,
// each of its events is there once, though the window forgets most of them.
func TestEveryVersionOfAFileAddsWhatIsMissing(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	const window = 300
	url := servertest.Node(t, map[string]string{"dedup-window": fmt.Sprint(window)})
	d := &document{rng: rand.New(rand.NewPCG(1, 2)), bad: map[int]bool{}}
	for range 3 * window {
		d.lines = append(d.lines, d.line())
	}
	path := filepath.Join(t.TempDir(), "events.ndjson")
	// imports runs an import, which a signal ends after so many reads of its input.
	imports := func(reads int, args ...string) (code int, said string) {
		ctx, cancel := context.WithCancelCause(t.Context())
		defer cancel(nil)
		text := strings.NewReader(d.text())
		stdin := readerFunc(func(b []byte) (int, error) {
			if reads--; reads == 0 {
				cancel(app.ErrInterrupted)
			}
			return text.Read(b[:min(len(b), 10_000)])
		})
		var out bytes.Buffer
		args = append([]string{"--server", url, "events", "import", "--quiet"}, args...)
		code = run(ctx, args, func(string) (string, bool) { return "", false }, stdin, io.Discard, &out)
		return code, out.String()
	}
	for step := range 15 {
		if step > 0 {
			d.edit()
		}
		if err := os.WriteFile(path, []byte(d.text()), 0o600); err != nil {
			t.Fatal(err)
		}
		imports(1+d.rng.IntN(6), "-", "--producer", fmt.Sprint("piped", step))
		var running sync.WaitGroup
		for _, args := range [][]string{{path}, {path, "--producer", "mine"}} {
			running.Go(func() {
				code, said := imports(0, args...)
				if code != exitOK && !strings.Contains(said, "bad line") && !strings.Contains(said, "this is a different input, so nothing was stored") {
					t.Errorf("step %d: exit code %d: %s", step, code, said)
				}
			})
		}
		running.Wait()
		d.check(t, url, step)
	}
}

// check holds the history to having every event at most once, and all of those of the
// document's good lines.
func (d *document) check(t *testing.T, url string, step int) {
	t.Helper()
	c, err := client.New(client.Config{Servers: []string{url}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	count := map[string]int{}
	for e, err := range c.Read(t.Context(), client.Query{Consistency: client.Linearizable}) {
		if err != nil {
			t.Fatal(err)
		}
		if count[e.ID]++; count[e.ID] > 1 {
			t.Errorf("step %d: event %s is there %d times", step, e.ID, count[e.ID])
		}
	}
	for i, l := range d.lines {
		id := strings.Split(l, `"`)[7]
		if !d.bad[i] && count[id] == 0 {
			t.Fatalf("step %d: event %s of line %d is missing", step, id, i+1)
		}
	}
}
