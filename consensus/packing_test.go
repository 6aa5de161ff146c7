package consensus_test

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// packed counts a node's segments, but for the last, and those of them that are packed.
func (c *simCluster) packed(name string) (packed, sealed int) {
	c.Helper()
	paths, err := filepath.Glob(filepath.Join(c.dir, name, "data-*", "journal", "*.seg"))
	if err != nil || len(paths) < 3 {
		c.Fatalf("segments of %s: %v, %v", name, paths, err)
	}
	for _, path := range paths[:len(paths)-1] {
		b, err := os.ReadFile(path)
		if err != nil {
			c.Fatal(err)
		}
		if binary.NativeEndian.Uint32(b[24:]) != 4096 { // the size of its pages
			packed++
		}
	}
	return packed, len(paths) - 1
}

// plainLevel is a feature level whose segments stay uncompressed.
const plainLevel = 2

// The data of an old release has plain files. After the upgrade each node packs what it has,
// gives it to a node that has lost a segment, and puts it into backups.
func TestPlainSegmentsArePackedAfterTheUpgrade(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		c.segmentBytes = 4 << 10
		c.tune = func(_ string, cfg *consensus.Config) { cfg.FeatureLevel = plainLevel }
		c.startAll()
		c.eventually("all are ready", c.allReady)
		l := &simLedger{acked: map[string]event.Position{}}
		session := c.openSession()
		for i := range uint64(60) {
			c.append(l, session, i+1)
		}
		time.Sleep(time.Minute) // of the test's own clock, in which each node would have packed all
		for _, name := range c.names {
			if packed, _ := c.packed(name); packed != 0 {
				t.Errorf("%s has packed %d segments below the floor", name, packed)
			}
		}
		c.endAll()
		c.tune = nil
		c.startAll()
		allPacked := func() bool {
			return !slices.ContainsFunc(c.names, func(name string) bool {
				packed, sealed := c.packed(name)
				return packed < sealed
			})
		}
		c.eventually("all sealed segments are packed", allPacked)

		c.end("n3", false)
		if err := os.Remove(c.inForce("n3", "00000000000000000001.seg")); err != nil {
			t.Fatal(err)
		}
		c.start("n3")
		c.verify(l)
		c.eventually("n3 has packed segments again", allPacked)

		path, want := c.backUp("a", nil), c.history("n1")
		dir := simDir(t)
		if _, err := restore(filepath.Join(dir, "n1"), path, nil); err != nil {
			t.Fatal(err)
		}
		r := c.restored(dir)
		defer r.endAll()
		if got := r.history("n1"); !slices.Equal(got, want) {
			t.Errorf("the restored history has %d events, want %d", len(got), len(want))
		}
	})
}

func TestEachNodeSummarizesItsSealedSegments(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newSimCluster(t)
		defer c.endAll()
		c.segmentBytes = 4 << 10
		c.tune = func(_ string, cfg *consensus.Config) { cfg.FeatureLevel = plainLevel }
		c.startAll()
		c.eventually("all are ready", c.allReady)
		l := &simLedger{acked: map[string]event.Position{}}
		session := c.openSession()
		for i := range uint64(60) {
			c.append(l, session, i+1)
		}
		time.Sleep(time.Minute) // of the test's own clock
		for _, name := range c.names {
			summaries, err := filepath.Glob(filepath.Join(c.dir, name, "data-*", "journal.summaries", "*"))
			if _, sealed := c.packed(name); len(summaries) != sealed {
				t.Errorf("%s has %d summaries of %d sealed segments: %v", name, len(summaries), sealed, err)
			}
		}
		c.verify(l)
	})
}
