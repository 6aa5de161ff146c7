package consensus_test

import (
	"context"
	"io/fs"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/archive"
)

// segmentFaults lets each read of a segment meet a fault, by turns.
type segmentFaults struct {
	objects.Store
	faults []func(ctx context.Context, data []byte) error
	reads  atomic.Int32
}

func (s *segmentFaults) Get(ctx context.Context, object string, offset, length int64) ([]byte, error) {
	data, err := s.Store.Get(ctx, object, offset, length)
	if name, _ := archive.ParseObject(object); err != nil || name.Kind != archive.Segment {
		return data, err
	}
	return data, s.faults[int(s.reads.Add(1)-1)%len(s.faults)](ctx, data)
}

func TestANodeFillsFromTheArchiveAndFallsBackToTheMembers(t *testing.T) {
	slow.Test(t)
	type fault = func(context.Context, []byte) error
	fails := func(err error) fault { return func(context.Context, []byte) error { return err } }
	changes := func(_ context.Context, data []byte) error {
		data[len(data)/2]++
		return nil
	}
	hangs := func(ctx context.Context, _ []byte) error {
		<-ctx.Done()
		return ctx.Err()
	}
	const segments = 4
	for name, test := range map[string]struct {
		faults []fault
		reads  int32
	}{
		"sound":     {[]fault{fails(nil)}, segments},
		"encrypted": {[]fault{fails(nil)}, segments},
		"damaged":   {[]fault{fails(fs.ErrNotExist), changes, fails(syscall.EIO)}, 3},
		"hanging":   {[]fault{hangs}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			withArchive(t, 3, func(c *archivedCluster) {
				c.segmentBytes = 20 << 10
				if name == "encrypted" {
					c.useKeys(c.newKey())
				}
				c.begin()
				c.end("n3", true)
				c.write(90)
				c.eventually("the segments are archived", func() bool { return len(c.rows()) == segments })
				c.awaitArchived()
				for _, name := range []string{"n1", "n2"} {
					c.eventually(name+" truncates its log", func() bool { return c.node(name).Compact() == nil })
				}
				store := &segmentFaults{Store: c.folder, faults: test.faults}
				c.adjust = func(_ string, cfg *consensus.Config) { cfg.Archive.Store = store }
				c.start("n3")
				c.eventually("n3 has the history", func() bool { return slices.Equal(c.history("n3"), c.history("n1")) })
				if reads, bytes := store.reads.Load(), c.fetched(); reads != test.reads || (bytes == 0) != (test.reads == segments) {
					c.Errorf("n3 has read the archive %d times, want %d; the members sent %d bytes of segments", reads, test.reads, bytes)
				}
			})
		})
	}
}
