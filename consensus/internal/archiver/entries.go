package archiver

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/archive"
)

const (
	// An upload starts without waiting for Config.Lag once entriesBytes of entries are pending. An object may hold
	// twice as much, so that it can end at the last applied entry. The object can then record the hash of the state,
	// which is known only for that entry.
	entriesBytes = 8 << 20
	// The timeout for an upload of Raft entries is putTimeout, plus one second for every slowestBytes of data. The
	// timeout keeps a single dead connection from delaying the upload by a minute.
	putTimeout   = 20 * time.Second
	slowestBytes = 128 << 10
)

// entriesLoop uploads the applied entries when the oldest has waited for Config.Lag, or when many are pending.
func (t *Term) entriesLoop(ctx context.Context) {
	var writer archive.EntriesWriter
	var complete time.Time // all entries applied before this time are uploaded
	for ctx.Err() == nil {
		looked, now := time.Now(), t.Now()
		meta := t.State().Meta()
		t.chain.observe(meta.Index, now)
		t.publish()
		last := t.chain.last().Index
		due := time.Since(complete) >= t.Lag-pollInterval || t.urgent.Load() > 0 || t.BytesAfter(last) >= entriesBytes
		uploaded := last < meta.Index && due && t.try(ctx, &t.entries, func(ctx context.Context) error {
			return t.uploadEntries(ctx, &writer, meta)
		})
		if t.chain.last().Index >= meta.Index {
			complete = looked
			t.chain.observe(meta.Index, now)
			t.chain.observe(t.State().Meta().Index, now)
			t.publish()
		} else if uploaded {
			continue // more entries are waiting, so do not pause
		}
		pause(ctx, pollInterval-time.Since(looked))
	}
}

// uploadEntries uploads the next Raft entries to the archive as one object. It includes no entry beyond meta.Index.
func (t *Term) uploadEntries(ctx context.Context, w *archive.EntriesWriter, meta core.Meta) error {
	file, err := t.putEntries(ctx, w, t.chain.last(), meta.Index, endOf(meta))
	if errors.Is(err, ErrEntryGone) {
		t.Logger.Error("the archive has a gap, since the nodes could not keep all entries for it",
			"after_index", t.chain.last().Index, "to_index", meta.Index)
		t.archiver.gaps.Add(1)
		t.chain.restart(meta.Index)
		return nil
	}
	if err != nil {
		return err
	}
	t.chain.add(file)
	return nil
}

func endOf(meta core.Meta) *archive.End {
	return &archive.End{Stamp: meta.Stamp, Position: meta.Mark.Last, State: archive.StateHash{Index: meta.Index, Hash: meta.Hash}}
}

// putEntries uploads Raft entries to the archive as one object. It starts at after.Index+1, and includes no entry
// beyond the given last index. The caller may pass a description of the state at that index (known), or nil.
func (t *Term) putEntries(ctx context.Context, w *archive.EntriesWriter, after archive.Point, last uint64, known *archive.End) (archive.File, error) {
	spool, err := t.Spool()
	if err != nil {
		return archive.File{}, err
	}
	defer spool.Close()
	file, err := t.encodeEntries(ctx, w, spool, after, last, known)
	if err != nil {
		return archive.File{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, putTimeout+time.Duration(file.Size/slowestBytes)*time.Second)
	defer cancel()
	if err := archive.Put(ctx, t.Store, file, spool); err != nil {
		return archive.File{}, err
	}
	t.archiver.uploadedBytes.Add(uint64(file.Size))
	return file, nil
}

func (t *Term) encodeEntries(ctx context.Context, w *archive.EntriesWriter, to io.Writer, after archive.Point, last uint64, known *archive.End) (archive.File, error) {
	w.Key = t.Keys.Current()
	if err := w.Begin(to, t.Epoch, t.nameTerm()); err != nil {
		return archive.File{}, err
	}
	end := archive.End{Position: after.Position}
	for index, size := after.Index, 0; index < last; {
		if size >= 2*entriesBytes {
			return w.Finish(end)
		}
		entries, err := t.Entries(ctx, index+1, last)
		if err != nil {
			return archive.File{}, err
		}
		for _, e := range entries {
			if err := w.Add(e); err != nil {
				return archive.File{}, err
			}
			index = e.Index
			size += len(e.Data)
			end.Stamp = max(end.Stamp, stampOf(e))
		}
	}
	if known != nil {
		end = *known
	}
	return w.Finish(end)
}

// stampOf returns the commit time of a Raft entry. It returns 0 for an entry that holds no command.
func stampOf(e archive.Entry) int64 {
	if e.Type != archive.CommandEntry {
		return 0
	}
	command, _ := core.DecodeEntry(e.Data) // the node has applied this entry, so decoding cannot fail
	return command.Stamp
}

// awaitEntries requests an immediate upload of the entries up to the given Raft index, and waits for it. It fails if
// the upload fails.
func (t *Term) awaitEntries(ctx context.Context, index uint64) error {
	t.urgent.Add(1)
	defer t.urgent.Add(-1)
	for t.chain.last().Index < index {
		if problem := t.entries.problem(); problem != "" {
			return errors.New(problem)
		}
		if !pause(ctx, pollInterval/10) {
			return ctx.Err()
		}
	}
	return nil
}
