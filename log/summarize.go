package log

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// maxSummaries is how many of the oldest segments have a summary. A process may map only about
// 65,000 files.
const maxSummaries = 16 << 10

// summaryDir returns the folder of a journal's summaries. It stands beside the journal's, since
// older versions refuse other files among the segments.
func summaryDir(journalDir string) string { return filepath.Clean(journalDir) + ".summaries" }

func summaryPath(journalDir string, first event.Position) string {
	return filepath.Join(summaryDir(journalDir), strings.TrimSuffix(segmentName(first), segmentSuffix))
}

// summarized returns the segments that have a summary, or get one when they are sealed.
func (s *snapshot) summarized() []segmentState {
	return s.segments[:min(len(s.segments), maxSummaries)]
}

// Summarize writes the summary of the newest sealed segment that has no intact one, and reports
// whether there was such a segment. It also deletes the summaries of segments that are gone.
//
// One goroutine calls Summarize and Pack. Damage of the segment is store.ErrCorrupt. After any
// other error the journal works as before.
func (j *Journal) Summarize() (wrote bool, err error) {
	j.packing.take()
	defer j.packing.release()
	if j.ending.Load() {
		return false, fmt.Errorf("summarize segment: %w", store.ErrClosed)
	}
	segments := j.current.Load().summarized()
	if len(segments) > 0 && segments[0].first != j.sweptAt {
		if err := j.sweepSummaries(segments); err != nil {
			return false, fmt.Errorf("delete old summaries: %w", err)
		}
		j.sweptAt = segments[0].first
	}
	for i := range slices.Backward(segments) {
		if s := &segments[i]; s.header.sealed && s.summary.wanted(&s.header) {
			if err := j.summarize(s); err != nil && event.CodeOf(err) != event.CodeCompacted {
				return false, fmt.Errorf("summarize segment: %w", err)
			}
			return true, nil
		}
	}
	return false, nil
}

// sweepSummaries deletes all files but the summaries of these segments.
func (j *Journal) sweepSummaries(keep []segmentState) error {
	entries, err := os.ReadDir(summaryDir(j.dir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	kept := make(map[string]bool, len(keep))
	for i := range keep {
		kept[keep[i].summary.path] = true
	}
	for _, e := range entries {
		if path := filepath.Join(summaryDir(j.dir), e.Name()); !kept[path] {
			if err := store.Remove(j.cfg.Seam, path); err != nil {
				return err
			}
		}
	}
	return nil
}

func (j *Journal) summarize(s *segmentState) error {
	b, err := s.readBlocks()
	if err != nil {
		return err
	}
	if err := j.makeDir(summaryDir(j.dir)); err != nil {
		return err
	}
	if err := store.WriteFileAtomic(j.cfg.Seam, s.summary.path, b); err != nil {
		return err
	}
	s.summary.replaced()
	if s.summary.wanted(&s.header) {
		return fmt.Errorf("%s was written, but cannot be read", s.summary.path)
	}
	return nil
}

// readBlocks makes the summary of a sealed segment from the keys of its posting lists.
func (s *segment) readBlocks() (b blocks, err error) {
	var f file
	if err := f.open(s); err != nil {
		return nil, err
	}
	defer f.close()
	err = guarded(s.path, func() error {
		lists, err := f.pages.WholeBucket(run{f.header.first, f.header.last}.name(kindMerged))
		if err != nil {
			return err
		}
		count := 0
		if err := eachName(s.path, lists, func([]byte) { count++ }); err != nil {
			return err
		}
		b = newBlocks(count)
		if err := eachName(s.path, lists, func(name []byte) { b.add(keyOf(name[0], name[1:])) }); err != nil {
			return err
		}
		b.seal(&f.header)
		return nil
	})
	return b, err
}

// eachName visits each name of a bucket of posting lists once, after the byte of its class.
func eachName(path string, lists store.BoltBucket, visit func(name []byte)) error {
	var last []byte
	return eachPosting(path, lists.Cursor(), nil, func(key, _ []byte) (bool, error) {
		if name := key[:len(key)-listTailBytes]; !bytes.Equal(name, last) {
			last = name
			visit(name)
		}
		return true, nil
	})
}
