package store

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"slices"

	"github.com/edri-io/edri/internal/fault"
)

// wipeBytes are looked at between two flushes.
const wipeBytes = 1 << 20

// Wipe overwrites with zeros all that the file still has of rows which earlier flushes deleted or
// replaced, and syncs it. Flushes and reads go on meanwhile.
//
// Such rows are only in free pages, and in pages behind the end that a crash left. bbolt writes
// each page whole from zeroed memory, and a branch has only the keys of rows that exist.
//
// Wipe first waits until the views and pins of earlier flushes are closed. Apply lets go of its own
// at the next Publish or Freeze. Wipe writes to no page that the file's state uses, so a crash
// leaves the file sound, and the next call does the rest.
func (db *DB) Wipe(ctx context.Context, pace Pace) (err error) {
	if db.cfg.InMemory {
		return nil
	}
	file, err := os.OpenFile(db.path, os.O_RDWR, 0)
	if err != nil {
		return ioError("open", db.path, err)
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	w := wiper{db: db, file: file}
	free, err := w.findFree(ctx, pace)
	if err != nil {
		return err
	}
	// After a crash the newest meta page may not be on disk yet, and the older one uses free pages.
	if err := w.sync(); err != nil {
		return err
	}
	for some := range slices.Chunk(free, wipeBytes/len(w.zeros)) {
		if err := w.wipe(some); err != nil {
			return err
		}
		if err = ctx.Err(); err == nil && pace != nil {
			err = pace(ctx, len(some)*len(w.zeros))
		}
		if err != nil {
			return err
		}
	}
	return w.sync()
}

// wiper is one call of Wipe.
type wiper struct {
	db         *DB
	file       *os.File
	zeros, buf []byte // a page each
}

// findFree returns the pages that the durable state does not use, once no earlier state is read any
// more. It checks the file's skeleton: a damaged freelist would name pages that have rows.
func (w *wiper) findFree(ctx context.Context, pace Pace) (free []pageID, err error) {
	pin, pages, err := w.db.pinPages(w.file)
	if err != nil {
		return nil, err
	}
	if pace != nil {
		pages.wait = func(bytes int) error { return pace(ctx, bytes) }
	}
	earlier, walk := w.db.views.before(pin.file), pages.walker(ctx, false, nil)
	err = walk.all()
	pin.Close()
	if err != nil {
		return nil, err
	}
	info, err := w.file.Stat()
	if err != nil {
		return nil, ioError("stat", w.db.path, err)
	}
	for id := range pageID(info.Size() / pages.pageSize) {
		if id >= pages.meta.highWater || walk.known[id] == pageFree {
			free = append(free, id)
		}
	}
	w.zeros, w.buf = make([]byte, pages.pageSize), make([]byte, pages.pageSize)
	for _, ended := range earlier {
		select {
		case <-ended:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return free, nil
}

// wipe zeroes those of the pages that are still free. A flush has overwritten the others.
func (w *wiper) wipe(ids []pageID) error {
	db := w.db
	db.flushMu.Lock()
	defer db.flushMu.Unlock()
	pin, err := db.Pin() // fails if the database is closed or has failed
	if err != nil {
		return err
	}
	defer pin.Close()
	if ids, err = db.views.unused(ids); err != nil {
		return err
	}
	return ioError("wipe", db.path, db.cfg.Seam.Do(fault.OpWrite, db.path, func() error {
		for _, id := range ids {
			at := int64(id) * int64(len(w.buf))
			_, err := w.file.ReadAt(w.buf, at)
			if err == nil && !bytes.Equal(w.buf, w.zeros) { // the holes of a sparse file stay
				_, err = w.file.WriteAt(w.zeros, at)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}))
}

func (w *wiper) sync() error {
	if err := w.db.cfg.Seam.Do(fault.OpSync, w.db.path, w.file.Sync); err != nil {
		return w.db.fail(ioError("sync", w.db.path, err))
	}
	return nil
}

// unused deletes from ids the pages that an open view uses.
func (s *openViews) unused(ids []pageID) (_ []pageID, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for f := range s.ended {
		if ids, err = f.unused(ids); err != nil {
			return nil, err
		}
	}
	return ids, nil
}

func (f *fileView) unused(ids []pageID) (_ []pageID, err error) {
	defer recoverCorrupt(&err, f.db.path, debug.SetPanicOnFault(true))
	free, err := f.pages.freelist()
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(ids, func(id pageID) bool { return id < f.pages.highWater && !free.has(id) }), nil
}

// wipedCopy passes a copy of the file on to w, with zeros in the place of free pages.
type wipedCopy struct {
	w        io.Writer
	pageSize uint64
	free     freelist // from the page that is written next on
	at       uint64   // bytes so far
	buf      []byte
}

// newWipedCopy returns the writer for a copy of this state of the file.
func (f *fileView) newWipedCopy(w io.Writer) (_ *wipedCopy, err error) {
	defer recoverCorrupt(&err, f.db.path, debug.SetPanicOnFault(true))
	free, err := f.pages.freelist()
	if err != nil {
		return nil, fmt.Errorf("copy: %w", err)
	}
	return &wipedCopy{w: w, pageSize: f.pages.pageSize, free: bytes.Clone(free)}, nil
}

func (c *wipedCopy) Write(b []byte) (int, error) {
	c.buf = append(c.buf[:0], b...)
	end := c.at + uint64(len(b))
	for ; c.free.len() > 0; c.free = c.free.rest() {
		lo, hi := c.free.at(0)*c.pageSize, (c.free.at(0)+1)*c.pageSize
		if lo < end && hi > c.at {
			clear(c.buf[max(lo, c.at)-c.at : min(hi, end)-c.at])
		}
		if hi > end {
			break
		}
	}
	c.at = end
	return c.w.Write(c.buf)
}
