package restorer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/edri-io/edri/consensus/backup"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/fault"
	"github.com/edri-io/edri/internal/format/archive"
	"github.com/edri-io/edri/store"
)

// Result describes the files that Fill has made.
type Result struct {
	Base     archive.File
	Meta     core.Meta
	Hashes   int // state hashes that were compared
	Warnings []string
}

// Fill writes the state and the journal as of the target into an empty directory.
func (s *Source) Fill(ctx context.Context, seam fault.Seam, dir string) (Result, error) {
	var skipped []string
	for _, base := range s.bases() {
		r := newReplay(s, seam, dir)
		err := s.extract(ctx, seam, dir, base)
		if err == nil {
			err = r.begin(base)
		}
		if err == nil {
			return s.finish(ctx, r, base, skipped)
		}
		if !isDamage(err) {
			return Result{}, err
		}
		skipped = append(skipped, unusable(base, err).Error())
		for _, name := range []string{core.StateFile, core.JournalDir} {
			if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
				return Result{}, err
			}
		}
	}
	return Result{}, refuse("cannot restore to %s, and no position before it is within reach:\n  %s", s.cfg.Target, strings.Join(skipped, "\n  "))
}

// finish replays the entries after a base. skipped says why no newer base was used.
func (s *Source) finish(ctx context.Context, r *replay, base archive.File, skipped []string) (Result, error) {
	meta, err := r.run(ctx)
	if err := errors.Join(err, r.close()); err != nil {
		for _, why := range skipped {
			err = fmt.Errorf("%w\n  %s", err, why)
		}
		return Result{}, err
	}
	warnings := slices.Concat(skipped, r.warnings, s.laterChanges(meta))
	return Result{Base: base, Meta: meta, Hashes: r.hashes, Warnings: warnings}, nil
}

// laterChanges warns of writes, an erasure and a takeover that the restored state does not know.
func (s *Source) laterChanges(meta core.Meta) []string {
	var warnings []string
	if s.cfg.Target.isEnd() && slices.ContainsFunc(s.catalog.Segments, func(f archive.File) bool { return f.Index > meta.Index }) {
		warnings = append(warnings, fmt.Sprintf("a segment shows that the cluster had writes after position %d, which the archive lacks", meta.Mark.Last))
	}
	if erasure := s.catalog.Bases[len(s.catalog.Bases)-1].Erasure; erasure > meta.Mark.Last {
		warnings = append(warnings, fmt.Sprintf("events were erased later, at position %d. This restore can bring them back: erase them again", erasure))
	}
	for _, mark := range s.catalog.Marks {
		warnings = append(warnings, fmt.Sprintf("epoch %s has taken over from this epoch. Its writes and erasures are not restored", mark.Next))
	}
	return warnings
}

// unusable names the base in an error that is damage.
func unusable(base archive.File, why error) error {
	if !isDamage(why) {
		return why
	}
	return fmt.Errorf("the base at position %s is unusable: %w", describe(base.Point()), why)
}

// isDamage tells an error of one object from an error of the network or the local disk.
func isDamage(err error) bool {
	kinds := []error{archive.ErrDamaged, archive.ErrVersion, objects.ErrFrozen, fs.ErrNotExist, backup.ErrNotBackup, store.ErrCorrupt, store.ErrFormat}
	return slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) })
}

func errBroken(name string) error {
	return fmt.Errorf("%s is %w: a piece is missing or has the wrong size", name, archive.ErrDamaged)
}

// extract writes a base and the segments that it names into a directory, and checks them.
func (s *Source) extract(ctx context.Context, seam fault.Seam, dir string, base archive.File) error {
	if slices.Contains(s.catalog.Broken, base) {
		return errBroken(base.String())
	}
	file, segments, err := s.openBase(base, s.reader(ctx, base))
	if err != nil {
		return err
	}
	return file.ExtractWith(ctx, seam, dir, s.cfg.Progress, func(segment *backup.Segment) []io.Reader {
		var copies []io.Reader
		for _, f := range s.twins(segments[segment.In]) {
			copies = append(copies, archive.Checked(f.Name, s.reader(ctx, f)))
		}
		return copies
	})
}

// openBase reads the manifest of a base, and returns the archived segments by their ids in it.
func (s *Source) openBase(base archive.File, content backup.SizedReaderAt) (*backup.File, map[string]archive.Name, error) {
	file, err := backup.OpenReader(base.String(), content)
	if err != nil {
		return nil, nil, err
	}
	if file.Epoch != base.Epoch.String() || file.Index != base.Index {
		return nil, nil, fmt.Errorf("%s is %w: it holds index %d of epoch %s", base, archive.ErrDamaged, file.Index, file.Epoch)
	}
	segments := map[string]archive.Name{}
	for _, named := range file.Since {
		segment, ok := archive.ParseName(named.Name)
		if !ok || len(s.twins(segment)) == 0 {
			return nil, nil, errBroken(named.Name)
		}
		segments[named.ID] = segment
	}
	return file, segments, nil
}

func (s *Source) reader(ctx context.Context, f archive.File) *io.SectionReader {
	return archive.NewReaderSize(ctx, s.cfg.Store, f, archive.PieceBytes)
}
