package consensus_test

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/consensus"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/objects/objectstest"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/archive"
	"github.com/edri-io/edri/server/backups"
	"github.com/edri-io/edri/server/machines"
)

const simLag = time.Second

// archivedCluster is a cluster with an archive in a folder.
type archivedCluster struct {
	*simCluster
	place   string
	folder  objects.Store // without faults
	bucket  *simBucket    // the nodes' way to the folder
	adjust  func(name string, cfg *consensus.Config)
	written int

	keys    *encryption.Keys // of the nodes that start next
	keyFile string           // for restores
}

// simBucket adds faults of one kind of files.
type simBucket struct {
	*objectstest.Faulty
	hangsPut, hangsGet, changesGet, refusesDelete atomic.Value // an archive.Kind each
	met                                           atomic.Int32 // calls that met one of these faults
}

func (b *simBucket) meets(fault *atomic.Value, object string) bool {
	name, ok := archive.ParseObject(object)
	if !ok || fault.Load() != name.Kind {
		return false
	}
	b.met.Add(1)
	return true
}

func (b *simBucket) Put(ctx context.Context, name string, content io.ReaderAt, size int64) error {
	if b.meets(&b.hangsPut, name) {
		<-ctx.Done()
	}
	return b.Faulty.Put(ctx, name, content, size)
}

func (b *simBucket) Get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	if b.meets(&b.hangsGet, name) {
		<-ctx.Done()
	}
	data, err := b.Faulty.Get(ctx, name, offset, length)
	if err == nil && b.meets(&b.changesGet, name) {
		data[len(data)-1]++
	}
	return data, err
}

func (b *simBucket) Delete(ctx context.Context, name string) error {
	if b.meets(&b.refusesDelete, name) {
		return fs.ErrPermission
	}
	return b.Faulty.Delete(ctx, name)
}

// heal ends the faults for later calls.
func (b *simBucket) heal() {
	b.Set(objectstest.Healthy)
	for _, fault := range []*atomic.Value{&b.hangsPut, &b.hangsGet, &b.changesGet, &b.refusesDelete} {
		fault.Store(archive.Kind(""))
	}
}

// withArchive runs a parallel test on a cluster that has not started yet.
func withArchive(t *testing.T, nodes int, test func(c *archivedCluster)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &archivedCluster{simCluster: newSimCluster(t), place: simDir(t), adjust: func(string, *consensus.Config) {}}
		defer c.endAll()
		c.names = c.names[:nodes]
		c.folder = c.openFolder(c.place)
		c.bucket = &simBucket{Faulty: objectstest.Wrap(c.folder)}
		c.tune = func(name string, cfg *consensus.Config) {
			c.addMachines(name, cfg)
			cfg.Archive = consensus.ArchiveConfig{Store: c.bucket, Lag: simLag, Keys: c.keys}
			c.adjust(name, cfg)
		}
		test(c)
	})
}

func (c *archivedCluster) check(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *archivedCluster) openFolder(path string) objects.Store {
	folder, err := objects.Open(path, objects.S3Config{})
	c.check(err)
	return folder
}

// addMachines gives a node the state machines that a restore has.
func (c *archivedCluster) addMachines(_ string, cfg *consensus.Config) {
	mux, err := core.NewMux(machines.New(event.DefaultLimits(), slog.New(slog.DiscardHandler)).List()...)
	c.check(err)
	cfg.Machines = mux
}

// begin starts the nodes, and waits for the first base.
func (c *archivedCluster) begin() {
	c.Helper()
	c.startAll()
	c.awaitArchived()
}

// write appends events of 1 KiB, each in an entry of its own.
func (c *archivedCluster) write(events int) {
	c.Helper()
	for range events {
		c.written++
		c.must(alone(addContent("s", fmt.Sprint("e-", c.written), strings.Repeat("x", 1<<10))))
	}
}

func (c *archivedCluster) leading() *consensus.Node {
	c.Helper()
	c.eventually("a node leads", func() bool { return c.leader() != "" })
	return c.node(c.leader())
}

// awaitArchived waits until the leader says that all its entries can be restored.
func (c *archivedCluster) awaitArchived() {
	c.Helper()
	c.eventually("all is archived", func() bool {
		_, last := c.leading().LogRange()
		p := c.leading().ArchiveProgress()
		return p.Phase == "writing" && p.Index >= last && p.Lag == 0
	})
}

func (c *archivedCluster) objects() []objects.Object {
	list, err := c.folder.List(c.Context(), ".")
	c.check(err)
	return list
}

func (c *archivedCluster) catalog() *archive.Catalog {
	return archive.CatalogOf(c.leading().Epoch(), c.objects())
}

func (c *archivedCluster) rows() []core.ArchivedSegment {
	v := c.leading().View()
	defer v.Close()
	rows, err := v.ArchivedSegments()
	c.check(err)
	return rows
}

// alarmed reports whether a node has an alarm with a text.
func (c *archivedCluster) alarmed(name, text string) bool {
	status, err := c.node(name).Status()
	c.check(err)
	return strings.Contains(strings.Join(status.Alarms, "\n"), text)
}

// restoreTo returns a cluster of one that has not started yet. The position 0 is the archive's end.
func (c *archivedCluster) restoreTo(position int) *simCluster {
	c.Helper()
	r := newSimCluster(c.T)
	r.names, r.tune = []string{"n1"}, c.addMachines
	info, err := backups.Restore(c.Context(), backups.RestoreOptions{
		Archive: backups.ArchiveOptions{Place: c.place}, AtPosition: event.Position(position), KeyFile: c.keyFile,
		DataDir: filepath.Join(r.dir, "n1"), NodeID: "n1", RaftAdvertise: "127.0.0.1:1",
	})
	c.check(err)
	if position == 0 && info.Archive.Events > 0 && info.Archive.Hashes == 0 {
		c.Error("the entries had no state hash to compare")
	}
	return r
}

func (c *archivedCluster) expectRestore(position int, want []string) {
	c.Helper()
	r := c.restoreTo(position)
	r.start("n1")
	defer r.endAll()
	if got := r.history("n1"); !slices.Equal(got, want) {
		c.Errorf("the restore to %d has %d events, which differ from the cluster's %d", position, len(got), len(want))
	}
}

// expectArchived waits for the uploads, counts the gaps, and restores the archive's end.
func (c *archivedCluster) expectArchived(gaps int) {
	c.Helper()
	c.awaitArchived()
	if spans := c.catalog().Spans(); len(spans) != gaps+1 {
		c.Errorf("the archive has the spans %v, want %d gaps", spans, gaps)
	}
	c.expectRestore(0, c.history(c.leader()))
}

// Leaders crash, are cut off and truncate their logs under load, while the bucket fails now and then.
// Then all disks are lost.
func TestTheArchiveRestoresToAnyPositionAfterCrashes(t *testing.T) {
	slow.Test(t)
	for i := range max(1, *simSeeds/12) {
		seed := *simFirst + uint64(i)
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			withArchive(t, 3, func(c *archivedCluster) { c.simulate(seed) })
		})
		t.Run(fmt.Sprint(seed, " encrypted"), func(t *testing.T) {
			withArchive(t, 3, func(c *archivedCluster) {
				c.useKeys(c.newKey())
				c.simulate(seed)
			})
		})
	}
}

func (c *archivedCluster) simulate(seed uint64) {
	c.segmentBytes = 8 << 10
	c.begin()
	rng := rand.New(rand.NewPCG(seed, 0))
	ledger := &simLedger{acked: map[string]event.Position{}}
	stop := make(chan struct{})
	var clients sync.WaitGroup
	for i := range 2 {
		s := &simClient{cluster: c.simCluster, ledger: ledger, name: fmt.Sprint("c", i), rng: rand.New(rand.NewPCG(seed, uint64(i+1)))}
		clients.Go(func() { s.run(stop) })
	}
	for range 4 {
		time.Sleep(time.Duration(1000+rng.IntN(2000)) * time.Millisecond)
		c.bucket.Set(objectstest.Fault(rng.IntN(int(objectstest.LosesAnswers) + 1)))
		c.end(c.leader(), true)
		c.disturb(rng, time.Now().Add(2*time.Second))
		c.bucket.heal()
	}
	close(stop)
	clients.Wait()
	c.write(1)
	c.verify(ledger)
	c.expectArchived(0)
	want := c.history("n1")
	for _, name := range c.names {
		c.end(name, true)
	}
	for range 4 {
		position := 1 + rng.IntN(len(want))
		c.expectRestore(position, want[:position])
	}
}
