package restorer

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/consensus/backup"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/format/archive"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

// history is a state and its archive. Entry n has the time of n seconds after 1970.
type history struct {
	*testing.T
	epoch    event.Epoch
	place    string
	store    objects.Store
	state    *core.State
	log      []archive.Entry // from index 1
	metas    []core.Meta     // after each entry
	archived int             // entries

	entries, segments, bases []archive.File
}

// newHistory has five objects of entries, with 12 events each. Its bases are at positions 12 and 36.
// Only the second base names segments.
func newHistory(t *testing.T, cluster byte) *history {
	h := &history{T: t, epoch: event.Epoch{cluster}, place: t.TempDir()}
	h.store = must(objects.Open(h.place, objects.S3Config{}))
	h.state = must(core.Open(t.TempDir(), core.Config{}))
	t.Cleanup(func() { check(h.state.Close()) })
	h.commit(core.LeadCommit("n1", h.epoch, 0), core.SettingCommit(core.SettingSegmentBytes, 64<<10, 0))
	for i := range 5 {
		h.add(archive.ConfigurationEntry, []byte("members"))
		h.add(1, nil) // Raft's own, which changes no state
		h.write(3 << 10)
		h.write(3 << 10)
		h.putEntries()
		if i == 0 || i == 2 {
			h.putBase()
		}
	}
	return h
}

func (h *history) add(kind uint8, data []byte) {
	e := archive.Entry{Index: uint64(len(h.log) + 1), Term: 1, Type: kind, Data: data}
	switch kind {
	case archive.CommandEntry:
		must(h.state.Apply(e.Index, e.Term, data))
	case archive.ConfigurationEntry:
		check(h.state.ApplyConfiguration(e.Index, e.Term, data))
	}
	h.state.Publish()
	h.log = append(h.log, e)
	h.metas = append(h.metas, h.state.Meta())
}

func (h *history) commit(commits ...[]byte) {
	now := int64(len(h.log)+1) * int64(time.Second)
	h.add(archive.CommandEntry, core.EncodeEntry(core.EntryHeader{Feature: 1, Epoch: h.epoch, Now: now, Stamp: now}, commits))
}

// write adds an entry of three commits, with two events each.
func (h *history) write(eventBytes int) {
	commits := make([][]byte, 3)
	for i := range commits {
		var commit edriv1.Commit
		for k := range 2 {
			commit.Ops = append(commit.Ops, &edriv1.Op{Op: &edriv1.Op_Append{Append: &edriv1.Append{Stream: "s", Event: &edriv1.CloudEvent{
				Id: fmt.Sprint(len(h.log), i, k), Source: h.epoch.String(), SpecVersion: "1.0", Type: "test",
				Data: &edriv1.CloudEvent_BinaryData{BinaryData: make([]byte, eventBytes)},
			}}}})
		}
		encoded := must(proto.Marshal(&commit))
		commits[i] = core.SealCommit(nil, encoded, must(core.CheckCommit(encoded, event.DefaultLimits())), 0)
	}
	h.commit(commits...)
}

func (h *history) putEntries() {
	h.entries = append(h.entries, h.putRange(uint64(h.archived+1), uint64(len(h.log))))
	h.archived = len(h.log)
}

func (h *history) putRange(first, last uint64) archive.File {
	var w archive.EntriesWriter
	var content bytes.Buffer
	check(w.Begin(&content, h.epoch, 1))
	for _, e := range h.log[first-1 : last] {
		check(w.Add(e))
	}
	meta := h.metas[last-1]
	f := must(w.Finish(archive.End{Stamp: meta.Stamp, Position: meta.Mark.Last, State: archive.StateHash{Index: meta.Index, Hash: meta.Hash}}))
	return h.put(f.Name, content.Bytes())
}

func (h *history) put(name archive.Name, content []byte) archive.File {
	f := archive.File{Name: name, Size: int64(len(content))}
	check(archive.Put(h.Context(), h.store, f, bytes.NewReader(content)))
	return f
}

// putBase archives the sealed segments, and a base that names them.
func (h *history) putBase() {
	check(h.state.Freeze().Run())
	meta := h.state.Meta()
	head := backup.Head{ID: backup.NewID(), Epoch: h.epoch.String(), Index: meta.Index, First: meta.Mark.First, Last: meta.Mark.Last}
	var segments []backup.Segment
	var files []io.Reader
	for _, info := range must(h.state.Journal().Settle()) {
		var content bytes.Buffer
		must(h.state.Journal().CopySegment(info.First, &content))
		segment := backup.Segment{First: info.First, Last: info.Last, Bytes: info.Bytes, Sealed: info.Sealed}
		var file io.Reader = &content
		if info.Sealed {
			name := archive.NewName(archive.Segment, h.epoch, meta.Index-1, 1)
			name.Position, name.Digest = info.First, info.Digest
			name.Sum = must(archive.SumOf(bytes.NewReader(content.Bytes())))
			h.segments = append(h.segments, h.put(name, content.Bytes()))
			head.Since = append(head.Since, backup.Ancestor{ID: name.ID.String(), Name: name.String()})
			segment.In, segment.Digest = name.ID.String(), hex.EncodeToString(info.Digest[:])
			file = nil
		}
		segments = append(segments, segment)
		files = append(files, file)
	}
	pin := must(h.state.PinDurable())
	defer pin.Close()
	var state, content bytes.Buffer
	must(pin.State.WriteTo(&state))
	w := must(backup.NewWriter(&content, head))
	check(w.State(&state))
	for i := range segments {
		check(w.Segment(segments[i], files[i]))
	}
	check(w.Close())
	name := archive.NewName(archive.Base, h.epoch, meta.Index, 1)
	name.Position, name.Stamp = meta.Mark.Last, meta.Stamp
	h.bases = append(h.bases, h.put(name, content.Bytes()))
}

func (h *history) path(f archive.File) string { return filepath.Join(h.place, f.Objects()[0]) }

// take deletes a file, and returns its content.
func (h *history) take(f archive.File) []byte {
	content := must(os.ReadFile(h.path(f)))
	check(os.Remove(h.path(f)))
	return content
}

func (h *history) restore(target Target, dir string) (Result, error) {
	s, err := Open(h.Context(), Config{Store: h.store, Target: target})
	if err == nil {
		err = s.Check()
	}
	if err != nil {
		return Result{}, err
	}
	return s.Fill(h.Context(), nil, dir)
}

// restores expects exactly the original's events up to a position, in the files.
func (h *history) restores(target Target, last event.Position) Result {
	h.Helper()
	dir := h.TempDir()
	result, err := h.restore(target, dir)
	if err != nil {
		h.Fatal(err)
	}
	state := must(core.Open(dir, core.Config{}))
	defer state.Close()
	got, want := state.View(), h.state.View()
	defer got.Close()
	defer want.Close()
	if meta := state.Meta(); meta.Mark.Last != last || meta.Hash != result.Meta.Hash {
		h.Fatalf("a restore to %s ends at position %d, want %d", target, meta.Mark.Last, last)
	}
	for p := event.Position(1); p <= last; p++ {
		original := must(want.Journal().Get(p))
		original.Roll = false // only a record in memory has it
		if !reflect.DeepEqual(must(got.Journal().Get(p)), original) {
			h.Fatalf("a restore to %s has another event at position %d", target, p)
		}
	}
	return result
}

func (h *history) refuses(target Target, parts ...string) {
	h.Helper()
	_, err := h.restore(target, h.TempDir())
	for _, part := range parts {
		if event.CodeOf(err) != event.CodeCheckFailed || !strings.Contains(err.Error(), part) {
			h.Errorf("a restore to %s gives %v, want %q", target, err, part)
		}
	}
}

func (h *history) problems() string {
	s := must(Open(h.Context(), Config{Store: h.store}))
	return strings.Join(must(s.Verify(h.Context(), h.TempDir())).Problems, "\n")
}
