package core_test

import (
	"bytes"
	"compress/gzip"
	"encoding/gob"
	"hash/crc32"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/machines"
)

// Golden entries hold apply to released versions. Each file testdata/entries-VERSION.gz has
// entries of every operation, and the results, rows and state hashes that the version
// made of them. Today's code must make the same: nodes of both versions may be in
// one cluster, and a node of today applies the log of an older one.
//
// When this test fails, entries that exist have got another effect. To change an effect on
// purpose, keep the old one while tx.Feature() (in this package: c.meta.Feature) is below
// a new name of the open level (internal/format/feature), and test the new one in your package. No
// release has reached that level, so this test then passes again. Never change a golden file.
//
// A failure names the test of the release that made the entries. That test is most likely still
// there, and shows the situation.
//
// Each release gets a file of its own: run core/testdata/record/entries COMMIT. It
// takes the entries from the tests of that commit.

// goldenCore has the entries of one core, from its first on.
type goldenCore struct {
	Name    string // the test that fed it
	Entries []goldenEntry
	Rows    uint32 // checksum of all rows and events in the end
}

type goldenEntry struct {
	Index, Term   uint64
	Configuration bool // Data is Raft's configuration
	Data          []byte
	Results       [][]byte
	Hash          uint16 // the low bits of the state hash after it
}

func TestEntriesOfReleasesHaveTheirEffects(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("testdata/entries-*.gz")
	if err != nil || len(files) == 0 {
		t.Fatalf("found golden files %q, error %v", files, err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			t.Parallel()
			for _, g := range readGolden(t, file) {
				t.Run(g.Name, func(t *testing.T) { g.hold(t) })
			}
		})
	}
}

// hold applies the entries and compares. It ends at the first entry that differs.
func (g *goldenCore) hold(t *testing.T) {
	state := openGolden(t)
	for i, want := range g.Entries {
		got := want
		if err := got.apply(state); err != nil {
			t.Fatalf("entry %d of %d: %v\n%s", i+1, len(g.Entries), err, want)
		}
		for k := range want.Results {
			if !bytes.Equal(got.Results[k], want.Results[k]) {
				t.Fatalf("entry %d of %d, commit %d: the result is\n\t%s\nand was\n\t%s\n%s", i+1, len(g.Entries), k,
					resultText(got.Results[k]), resultText(want.Results[k]), want)
			}
		}
		if got.Hash != want.Hash {
			t.Fatalf("entry %d of %d writes other rows or events:\n%s", i+1, len(g.Entries), want)
		}
	}
	if rows := rowsSum(t, state); rows != g.Rows {
		t.Errorf("rows of streams, sessions or fingerprints, or events, are not as they were:\n%s", core.Dump(t, state))
	}
}

func (e *goldenEntry) apply(state *core.State) error {
	e.Results = nil
	if e.Configuration {
		if err := state.ApplyConfiguration(e.Index, e.Term, e.Data); err != nil {
			return err
		}
	} else {
		outcomes, err := state.Apply(e.Index, e.Term, bytes.Clone(e.Data))
		if err != nil {
			return err
		}
		for _, o := range outcomes {
			e.Results = append(e.Results, o.Result)
		}
	}
	state.Publish()
	state.Notify()
	e.Hash = uint16(state.Meta().Hash)
	return nil
}

// String renders the commits of an entry.
func (e goldenEntry) String() string {
	if e.Configuration {
		return "a configuration of Raft"
	}
	decoded, err := core.DecodeEntry(e.Data)
	if err != nil {
		return err.Error()
	}
	var b strings.Builder
	for _, sealed := range decoded.Commits() {
		var c edriv1.Commit
		if err := proto.Unmarshal(sealed, &c); err != nil {
			return err.Error()
		}
		c.Fingerprints, c.Waiter = nil, 0
		b.WriteString("\t" + c.String() + "\n") // with the cluster's own operations as unknown fields
	}
	return b.String()
}

func resultText(b []byte) string {
	var r edriv1.CommitResult
	if err := proto.Unmarshal(b, &r); err != nil {
		return err.Error()
	}
	return r.String()
}

// rowsSum is the checksum of all rows and events.
func rowsSum(t testing.TB, state *core.State) uint32 {
	t.Helper()
	// The line of the struct Meta, whose fields may be renamed, says nothing that the
	// row does not.
	dump := regexp.MustCompile(`(?m)^\{.*\n`).ReplaceAllString(core.Dump(t, state), "")
	return crc32.ChecksumIEEE([]byte(dump))
}

// golden returns the state machines of a node.
func golden(t testing.TB) *core.Mux {
	t.Helper()
	mux, err := core.NewMux(machines.New(event.DefaultLimits(), slog.New(slog.DiscardHandler)).List()...)
	if err != nil {
		t.Fatal(err)
	}
	return mux
}

// openGolden opens a core with the state machines of a node.
func openGolden(t testing.TB) *core.State {
	t.Helper()
	state, err := core.Open(t.TempDir(), core.Config{Machines: golden(t), InitialMmap: 1 << 20})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = state.Close() })
	return state
}

func readGolden(t testing.TB, file string) (cores []goldenCore) {
	t.Helper()
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	if err := gob.NewDecoder(z).Decode(&cores); err != nil {
		t.Fatal(err)
	}
	return cores
}
