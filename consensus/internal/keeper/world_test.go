package keeper

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/consensus/backup"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/archive"
)

var errDeposed = errors.New("the node no longer leads")

// world is a store in memory, and the time.
type world struct {
	*testing.T
	objects map[string][]byte
	written map[string]written
	frozen  map[string]bool
	read    map[string]bool // the objects that Get was asked for
	listed  int             // objects in the answers to lists
	budget  int64           // of later leaders
	elapsed time.Duration
	skew    time.Duration // of the clusters' clock

	locked   func(name string) bool // the store refuses to delete the object
	onGet    func()
	onDelete func() error
	crash    context.CancelCauseFunc
	writer   archive.EntriesWriter
}

func newWorld(t *testing.T) *world {
	t.Parallel()
	return &world{
		T: t, read: map[string]bool{}, objects: map[string][]byte{}, written: map[string]written{}, frozen: map[string]bool{},
		locked: func(string) bool { return false },
		onGet:  func() {}, onDelete: func() error { return nil },
	}
}

func (w *world) now() int64 {
	return time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC).Add(w.elapsed + w.skew).UnixNano()
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// written is a file as it was put. A base needs segments.
type written struct {
	archive.Name
	content string
	needs   []content
}

func (w *world) put(name archive.Name, data []byte, needs ...content) {
	object := archive.File{Name: name, Size: int64(len(data))}.Objects()[0]
	w.objects[object], w.written[object] = data, written{name, string(data), needs}
}

// cluster writes real objects as a leader's uploads do. Each of its segments has one position.
type cluster struct {
	*world
	state    State
	segments map[event.Position]int64 // the journal, with the erased bytes of each segment
	last     event.Position
	moments  []moment
	base     archive.ID
	logFrom  uint64 // the first entry that the nodes still have

	keeper     *Keeper
	baseWanted bool
	alarm      string
}

// moment is a write, by the true time.
type moment struct {
	epoch event.Epoch
	index uint64
	at    time.Duration
}

func newEpoch() (epoch event.Epoch) {
	_, _ = rand.Read(epoch[:])
	return epoch
}

func (w *world) newCluster(keep time.Duration) *cluster {
	c := &cluster{world: w, segments: map[event.Position]int64{}, state: State{Epoch: newEpoch(), Index: 1, First: 1}}
	c.state.Archive = core.Archive{Keep: keep, Owner: c.state.Epoch}
	c.seal()
	c.elect()
	c.settle()
	return c
}

// restore returns a copy in a new epoch.
func (c *cluster) restore() *cluster {
	r := &cluster{world: c.world, state: c.state, segments: maps.Clone(c.segments), last: c.last, moments: slices.Clone(c.moments)}
	r.state.Epoch = newEpoch()
	r.state.Rows = slices.Clone(c.state.Rows)
	return r
}

func (c *cluster) archive() *Archive {
	return &Archive{Store: c.world, Now: c.now, Budget: c.budget, State: func() (State, error) {
		s := c.state
		s.Rows = slices.Clone(s.Rows)
		return s, nil
	}}
}

func (c *cluster) resume() {
	c.must(c.archive().TakeOver(c.Context(), func(earlier []event.Epoch) error {
		if c.state.Owner != c.state.Epoch {
			c.state.Note = nil
		}
		c.state.Owner, c.state.Earlier = c.state.Epoch, earlier
		return nil
	}))
	c.write() // that commit
	c.elect()
	c.settle()
}

// elect begins a term on a node that knows only the state.
func (c *cluster) elect() {
	c.state.Term++
	term := c.state.Term
	commit := func(change func()) error {
		if c.state.Term != term {
			return errDeposed
		}
		change()
		return nil
	}
	k, err := New(c.archive(), Leader{
		SaveNote: func(_ context.Context, note []byte) error { return commit(func() { c.state.Note = note }) },
		DropRow:  func(_ context.Context, first event.Position) error { return commit(func() { c.dropRow(first) }) },
		Uploaded: func() (archive.Point, archive.ID) { return archive.Point{Index: c.state.Index}, c.base },
		Refill: func(_ context.Context, after archive.Point, last uint64) (bool, error) {
			if after.Index+1 < c.logFrom {
				return false, nil
			}
			c.putEntries(after.Index+1, last)
			return true, nil
		},
		WantBase: func() { c.baseWanted = true },
		Alarm:    func(text string) { c.alarm = text },
		Elapsed:  func() time.Duration { return c.elapsed },
	})
	c.must(err)
	c.keeper, c.alarm = k, ""
}

func (c *cluster) dropRow(first event.Position) {
	c.state.Rows = slices.DeleteFunc(c.state.Rows, func(row core.ArchivedSegment) bool { return row.First == first })
}

func (c *cluster) row(first event.Position) (core.ArchivedSegment, bool) {
	for _, row := range c.state.Rows {
		if row.First == first {
			return row, row.Erased == c.segments[first]
		}
	}
	return core.ArchivedSegment{}, false
}

func (c *cluster) name(kind archive.Kind) archive.Name {
	return archive.NewName(kind, c.state.Epoch, c.state.Index, c.state.Term)
}

func (c *cluster) write() {
	c.state.Index++
	c.putEntries(c.state.Index, c.state.Index)
	c.moments = append(c.moments, moment{c.state.Epoch, c.state.Index, c.elapsed})
}

func (c *cluster) putEntries(first, last uint64) {
	var content bytes.Buffer
	c.must(c.writer.Begin(&content, c.state.Epoch, c.state.Term))
	for index := first; index <= last; index++ {
		c.must(c.writer.Add(archive.Entry{Index: index, Term: 1, Data: []byte("a commit")}))
	}
	file, err := c.writer.Finish(archive.End{Stamp: c.now(), Position: c.last})
	c.must(err)
	c.put(file.Name, content.Bytes())
}

func (c *cluster) seal() {
	c.last++
	c.segments[c.last] = 0
}

func (c *cluster) erase(first event.Position) {
	c.write()
	c.segments[first]++
	c.state.Erasure = core.Erasure{Position: c.state.Erasure.Position + 1, Index: c.state.Index}
	c.baseWanted = true
}

func (c *cluster) putSegment(first event.Position) core.ArchivedSegment {
	content := fmt.Appendf(nil, "segment %d, %d erased.", first, c.segments[first])
	name, sum := c.name(archive.Segment), sha256.Sum256(content)
	name.Position, name.Erased, name.Digest = first, c.segments[first], sha256.Sum256([]byte(first.String()))
	copy(name.Sum[:], sum[:])
	c.put(name, content)
	return core.ArchivedSegment{First: first, Last: first, Digest: name.Digest, Object: name.String(), Erased: name.Erased}
}

// upload uploads the segments without a valid row, and a base if one is wanted.
func (c *cluster) upload() {
	head := backup.Head{ID: backup.NewID(), Epoch: c.state.Epoch.String(), First: c.state.First, Last: c.last}
	var segments []backup.Segment
	var needs []content
	for first := c.state.First; first <= c.last; first++ {
		row, valid := c.row(first)
		if !valid {
			row = c.putSegment(first)
			c.dropRow(first)
			c.state.Rows = append(c.state.Rows, row)
			c.write()
		}
		name, _ := archive.ParseName(row.Object)
		needs = append(needs, contentOf(name))
		head.Since = append(head.Since, backup.Ancestor{ID: name.ID.String(), Name: row.Object})
		segments = append(segments, backup.Segment{
			First: first, Last: first, Bytes: 1, Sealed: true, Digest: hex.EncodeToString(row.Digest[:]), In: name.ID.String(),
		})
	}
	if !c.baseWanted && c.base != (archive.ID{}) {
		return
	}
	head.Index = c.state.Index
	var content bytes.Buffer
	w, err := backup.NewWriter(&content, head)
	c.must(err)
	c.must(w.State(strings.NewReader("the rows of the state")))
	for _, segment := range segments {
		c.must(w.Segment(segment, nil))
	}
	c.must(w.Close())
	name := c.name(archive.Base)
	name.Position, name.Stamp, name.Erasure = c.last, c.now(), c.state.Erasure.Position
	c.put(name, content.Bytes(), needs...)
	c.base, c.baseWanted = name.ID, false
}

// step runs one step. An error of onDelete ends the step as a crash does.
func (c *cluster) step() error {
	ctx, crash := context.WithCancelCause(c.Context())
	defer crash(nil)
	c.crash = crash
	err := c.keeper.Step(ctx)
	return errors.Join(err, context.Cause(ctx))
}

// settle does all work that is due.
func (c *cluster) settle() {
	c.Helper()
	c.must(c.step())
	c.upload()
	c.must(c.step())
}

// live passes days. On each day, each cluster has writes, a new segment and a base.
func (w *world) live(days int, clusters ...*cluster) {
	w.Helper()
	for range days {
		w.elapsed += day
		for _, c := range clusters {
			c.write()
			c.seal()
			c.baseWanted = true
			c.settle()
			c.write()
		}
	}
}

func (c *cluster) report() Report {
	r, err := c.archive().Report(c.Context(), archive.Point{Index: c.state.Index}, false)
	c.must(err)
	return r
}

// restorable returns the indexes that a restore reaches in each epoch, from the objects that are as written.
func (w *world) restorable() map[moment]bool {
	var files []written
	segments := map[content]bool{}
	for _, object := range w.names("") {
		if f := w.written[object]; string(w.objects[object]) == f.content && !w.frozen[object] {
			files = append(files, f)
			segments[contentOf(f.Name)] = true
		}
	}
	reached := map[moment]bool{}
	for _, f := range files { // bases sort before entries
		if f.Kind == archive.Base && !slices.ContainsFunc(f.needs, func(c content) bool { return !segments[c] }) {
			reached[moment{epoch: f.Epoch, index: f.Index}] = true
		}
		for index := f.First; f.Kind == archive.Entries && index <= f.Index; index++ {
			if reached[moment{epoch: f.Epoch, index: index - 1}] {
				reached[moment{epoch: f.Epoch, index: index}] = true
			}
		}
	}
	return reached
}

// wantKept fails unless every time within Keep can be restored.
func (c *cluster) wantKept() {
	c.Helper()
	reached := c.restorable()
	for _, m := range slices.Backward(c.moments) {
		if !reached[moment{epoch: m.epoch, index: m.index}] {
			c.Fatalf("index %d of %v ago cannot be restored, with keep %v", m.index, c.elapsed-m.at, c.state.Keep)
		}
		if m.at <= c.elapsed-c.state.Keep {
			return
		}
	}
}

func (w *world) hasText(text string) bool {
	return slices.ContainsFunc(w.names(""), func(name string) bool { return bytes.Contains(w.objects[name], []byte(text)) })
}

func (c *cluster) own(kind archive.Kind) []string { return c.names(folder(c.state.Epoch, kind)) }
