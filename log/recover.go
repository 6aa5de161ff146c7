package log

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/store"
)

// recovery is what Prepare has found, and Recover carries out.
type recovery struct {
	openPlan
	mark       Mark
	sealed     []segmentState // the segments that stay, without the active one
	unfinished []string       // files whose creation a crash has interrupted
}

// Ahead reports whether Recover would remove records. Call it between Prepare and Recover.
func (j *Journal) Ahead() bool {
	return len(j.recovery.above) > 0 || j.active.header.last > j.recovery.mark.Last
}

// Recover brings a prepared journal to its mark, and creates its directory if that is missing.
// Records above the mark, left by a crash, are cut off in a synced transaction (truncate.go). Segments
// that begin above the mark are deleted, and so are those that end below Mark.First. Then the
// journal and the state agree, and the log is replayed onto both. After an error, call Close.
func (j *Journal) Recover() error {
	if err := j.recover(j.recovery); err != nil {
		return fmt.Errorf("open journal: %w", err)
	}
	j.recovery = nil
	return nil
}

func (j *Journal) recover(r *recovery) error {
	if !j.cfg.InMemory {
		if err := j.makeDir(j.dir); err != nil {
			return err
		}
	}
	for _, name := range r.unfinished {
		if err := store.Remove(j.cfg.Seam, filepath.Join(j.dir, name)); err != nil {
			return err
		}
	}
	s := &snapshot{mark: r.mark, segments: r.sealed, durable: r.mark.Last}
	j.signer = newSigner(r.mark.Last)
	if r.mark.Segment != 0 {
		if err := j.recoverActive(r.mark); err != nil {
			return err
		}
		s.segments = append(s.segments, j.active)
	}
	// Segments go last, because the cut may meet damage. After a crash, the rest goes at the next open.
	for _, first := range slices.Concat(r.above, r.below) {
		j.cfg.Logger.Info("deleting a segment outside of the mark", "first", uint64(first), "mark", r.mark)
		if err := store.Remove(j.cfg.Seam, filepath.Join(j.dir, segmentName(first))); err != nil {
			return fmt.Errorf("delete segment: %w", err)
		}
	}
	s.signatures = j.signer.signatures
	j.current.Store(s)
	return nil
}

// recoverActive cuts the active segment to the mark, and makes it ready for more records.
func (j *Journal) recoverActive(mark Mark) error {
	if j.active.header.packed {
		if err := j.unpackActive(); err != nil {
			return err
		}
	}
	h := &j.active.header
	if h.last > mark.Last || h.sealed {
		j.cfg.Logger.Info("cutting the journal to the state", "from", uint64(h.last), "to", uint64(mark.Last), "sealed", h.sealed)
		if err := cut(j.active.segment, h, mark.Last); err != nil {
			return fmt.Errorf("cut %s to %d: %w", j.active.path, mark.Last, err)
		}
	}
	j.signer = newSigner(h.indexed)
	j.lists.begin(j.signer.base + 1)
	return j.sign(j.signer.base+1, mark.Last)
}

// unpackActive makes the active segment plain, since it is going to be written to. Only a file that
// came from elsewhere can be packed: an earlier backup, or a node that was further, may have given it.
func (j *Journal) unpackActive() error {
	s, h := j.active.segment, j.active.header
	h.packed = false
	_, err := s.rewrite(h, nil, func(int) error { return nil })
	if err := errors.Join(err, s.close()); err != nil {
		return fmt.Errorf("unpack segment: %w", err)
	}
	if err := store.Rename(j.cfg.Seam, store.TempPath(s.path), s.path); err != nil {
		return err
	}
	return j.openActive(s.first)
}

// abandon closes the files of a journal that was prepared, and not recovered.
func (j *Journal) abandon() error {
	var errs []error
	if j.active.segment != nil {
		errs = append(errs, j.active.close())
	}
	if j.sealing != nil {
		errs = append(errs, j.sealing.close())
	}
	j.pool.close()
	return errors.Join(errs...)
}

// sign makes the signatures of the records that no run covers, and begins the
// lists of the next.
func (j *Journal) sign(lo, hi event.Position) error {
	if hi < lo {
		return nil
	}
	var f file
	if err := f.open(j.active.segment); err != nil {
		return err
	}
	defer f.close()
	return guarded(j.active.path, func() error {
		return f.scanRecords(lo, hi, func(r *Record, _ []byte) error {
			j.signer.add(r)
			j.lists.add(r)
			return nil
		})
	})
}

// makeDir makes a directory, durably, if it is missing.
func (j *Journal) makeDir(dir string) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	err := j.cfg.Seam.Do(fault.OpCreate, dir, func() error { return os.MkdirAll(dir, 0o700) })
	if err != nil {
		return fmt.Errorf("create directory: %w: %w", store.ErrIO, err)
	}
	return store.SyncDir(j.cfg.Seam, filepath.Dir(dir))
}
