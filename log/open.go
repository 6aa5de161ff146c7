package log

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// Open is Prepare and then Recover.
func Open(dir string, mark Mark, cfg Config) (*Journal, error) {
	j, err := Prepare(dir, mark, cfg)
	if err != nil {
		return nil, err
	}
	if err := j.Recover(); err != nil {
		return nil, errors.Join(err, j.Close())
	}
	return j, nil
}

// Prepare checks that the journal in dir can be brought to mark, which the state holds. It changes
// no file. The journal reads as empty, and must not be written to, until Recover has succeeded.
//
// A journal that ends below the mark is ErrBehind. Damage, a missing segment and
// a disagreement with the mark are store.ErrCorrupt, a segment of a newer version
// is store.ErrFormat.
func Prepare(dir string, mark Mark, cfg Config) (*Journal, error) {
	cfg, err := cfg.normalised()
	if err != nil {
		return nil, err
	}
	if err := mark.check(); err != nil {
		return nil, err
	}
	j := &Journal{dir: dir, cfg: cfg, pool: newPool(cfg.MaxOpen), sealRows: defaultSealRows, packing: make(turn, 1)}
	j.recovery = &recovery{mark: mark}
	j.current.Store(&snapshot{})
	if err := j.prepare(j.recovery); err != nil {
		return nil, errors.Join(fmt.Errorf("open journal: %w", err), j.Close())
	}
	return j, nil
}

func (j *Journal) prepare(r *recovery) error {
	if j.cfg.InMemory {
		return r.missing(r.mark)
	}
	firsts, unfinished, err := j.list()
	if err != nil {
		return err
	}
	r.openPlan, r.unfinished = planOpen(firsts, r.mark), unfinished
	if err := r.missing(r.mark); err != nil {
		return fmt.Errorf("%s: %w", j.dir, err)
	}
	if r.sealed, err = j.checkSealed(r.keep); err != nil || r.mark.Segment == 0 {
		return err
	}
	if err := j.openActive(r.mark.Segment); err != nil {
		return err
	}
	return j.checkActive(r.mark)
}

// openActive opens the segment that the mark ends in. A packed one is opened only to be read.
func (j *Journal) openActive(first event.Position) (err error) {
	j.active.segment = newSegment(j.dir, first, j.pool, j.cfg.Seam)
	if j.active.header, err = j.active.peekHeader(); err != nil || j.active.header.packed {
		return err
	}
	return j.active.openWritable(j.cfg.SegmentBytes)
}

// checkActive checks that the active segment agrees with the mark, once its later records are cut.
func (j *Journal) checkActive(mark Mark) error {
	var f file
	if err := f.open(j.active.segment); err != nil {
		return err
	}
	defer f.close()
	h, path := &f.header, j.active.path
	switch {
	case h.last < mark.Last:
		return fmt.Errorf("%s ends at %d, the state at %d: %w", path, h.last, mark.Last, ErrBehind)
	case h.packed && h.erased > 0:
		return corrupt(path, string(bucketHeader), keyHeader, "the state ends within a segment whose events were erased")
	}
	kept := h.bytes
	err := guarded(path, func() error {
		return f.scanRecords(mark.Last+1, h.last, func(_ *Record, frame []byte) error {
			kept -= int64(len(frame))
			return nil
		})
	})
	if err == nil && kept != mark.SegmentBytes {
		err = corrupt(path, string(bucketHeader), keyHeader,
			fmt.Sprintf("%d bytes of records up to %d, the state counts %d", kept, mark.Last, mark.SegmentBytes))
	}
	return err
}

// list returns the first positions of the segment files, ascending, and the names of
// the files whose creation a crash has interrupted.
func (j *Journal) list() (firsts []event.Position, unfinished []string, err error) {
	entries, err := os.ReadDir(j.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("list segments: %w: %w", store.ErrIO, err)
	}
	for _, e := range entries {
		name := e.Name()
		if first, ok := parseSegmentName(name); ok {
			firsts = append(firsts, first)
			continue
		}
		final, interrupted := strings.CutSuffix(name, store.TempPath(""))
		if _, ok := parseSegmentName(final); !interrupted || !ok {
			return nil, nil, corrupt(filepath.Join(j.dir, name), "", nil, "is not a segment")
		}
		unfinished = append(unfinished, name)
	}
	return firsts, unfinished, nil // ReadDir sorts, and the names sort as the numbers do
}

// startChecks is how long a start checks segments. In the rest of a long history only headers are
// read, and CheckRest does more.
const startChecks = time.Second

// checkSealed looks at each segment but the active one: a missing, truncated or
// foreign file is found at the start, not by the reader who needs it. The last of
// them may be complete and not sealed; then sealing it begins anew.
func (j *Journal) checkSealed(keep []event.Position) ([]segmentState, error) {
	var states []segmentState
	until := time.Now().Add(j.cfg.checksFor)
	for i := range max(len(keep)-1, 0) {
		s := newSegment(j.dir, keep[i], j.pool, j.cfg.Seam)
		look := s.peekHeader
		if time.Now().Before(until) {
			look = s.check
		}
		h, err := look()
		if err != nil {
			return nil, err
		}
		unsealed := !h.sealed && h.indexed == h.last && i == len(keep)-2
		if last := keep[i+1] - 1; h.last != last || !h.sealed && !unsealed {
			return nil, corrupt(s.path, string(bucketHeader), keyHeader,
				fmt.Sprintf("ends at %d, sealed %t; want %d, sealed", h.last, h.sealed, last))
		}
		state := segmentState{s, h}
		if unsealed {
			if err := j.sealAnew(&state); err != nil {
				return nil, err
			}
		}
		states = append(states, state)
	}
	return states, nil
}

// check checks the file of a sealed segment, unless that was done, and reads its header.
func (s *segment) check() (header, error) {
	var f file
	if err := f.open(s); err != nil {
		return header{}, err
	}
	defer f.close()
	return f.header, nil
}

// CheckRest checks the sealed segments that the start of a long history has left. It takes half of
// the disk's time. Whoever reads such a segment before checks it first.
func (j *Journal) CheckRest(ctx context.Context) error {
	for _, s := range j.current.Load().segments {
		s.mu.Lock()
		known := s.checked || s.writable || s.retired != 0
		s.mu.Unlock()
		if known {
			continue
		}
		began := time.Now()
		if _, err := s.check(); err != nil && event.CodeOf(err) != event.CodeCompacted {
			return err
		}
		select {
		case <-time.After(time.Since(began)):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// sealAnew opens a complete segment to be sealed. The merge that a crash
// interrupted is not gone on with.
func (j *Journal) sealAnew(s *segmentState) error {
	if err := s.close(); err != nil {
		return err
	}
	s.segment = newSegment(j.dir, s.first, j.pool, j.cfg.Seam)
	if err := s.openWritable(j.cfg.SegmentBytes); err != nil {
		return err
	}
	j.sealing = newSealing(*s, &j.buffer)
	return nil
}

// openPlan divides the segment files into those to keep and those to delete.
type openPlan struct {
	keep  []event.Position // ascending, the active segment last
	above []event.Position // begin above the mark
	below []event.Position // end below First
}

func planOpen(firsts []event.Position, mark Mark) openPlan {
	var p openPlan
	for i, first := range firsts {
		switch {
		case first > mark.Segment:
			p.above = append(p.above, first)
		case i+1 < len(firsts) && firsts[i+1] <= min(mark.First, mark.Segment):
			p.below = append(p.below, first)
		default:
			p.keep = append(p.keep, first)
		}
	}
	return p
}

// missing reports the absence of the oldest or the active segment. One between
// them shows in where its predecessor ends.
func (p *openPlan) missing(mark Mark) error {
	switch n := len(p.keep); {
	case mark.Segment == 0:
		return nil
	case n == 0 || p.keep[n-1] != mark.Segment:
		return fmt.Errorf("segment %s is missing: %w", segmentName(mark.Segment), ErrBehind)
	case p.keep[0] > mark.First:
		return fmt.Errorf("%w: the first segment begins at %d, the state says %d", store.ErrCorrupt, p.keep[0], mark.First)
	}
	return nil
}
