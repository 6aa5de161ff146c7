package restorer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/edri-io/edri/consensus/backup"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/archive"
)

// Report is the result of Verify.
type Report struct {
	Files    int // that were read
	Spans    []archive.Span
	Restored *Result // nil: the restore has failed
	Problems []string
}

// problem is a fault that concerns the restores at an index.
type problem struct {
	index uint64
	text  string
}

type verifier struct {
	*Source
	dir      string
	files    int
	checked  map[archive.Name]error // segments
	problems []problem
}

// Verify reads each file that a restore to any time needs. Then it restores to the target, into an
// empty directory. Damage is no error: the report lists it.
func (s *Source) Verify(ctx context.Context, dir string) (Report, error) {
	v := &verifier{Source: s, dir: dir, checked: map[archive.Name]error{}}
	for _, check := range []func(context.Context) error{v.checkBases, v.checkNewSegments, v.checkEntries} {
		if err := check(ctx); err != nil {
			return Report{}, err
		}
	}
	// The leader may have deleted the oldest files meanwhile.
	now, err := archive.ListEpoch(ctx, s.cfg.Store, s.Epoch())
	if err != nil {
		return Report{}, fmt.Errorf("list the archive: %w", err)
	}
	expired := len(now.Bases) > 0 && len(s.catalog.Bases) > 0 && now.Bases[0] != s.catalog.Bases[0]
	report := Report{Files: v.files, Spans: s.catalog.Spans()}
	for _, p := range v.problems {
		if !expired || p.index >= now.Bases[0].Index {
			report.Problems = append(report.Problems, p.text)
		}
	}
	return report, s.rehearse(ctx, dir, &report)
}

// rehearse restores, and adds the outcome to the report.
func (s *Source) rehearse(ctx context.Context, dir string, report *Report) error {
	var result Result
	err := s.Check()
	if err == nil {
		result, err = s.Fill(ctx, nil, dir)
	}
	if refusal, ok := errors.AsType[*event.Error](err); ok && refusal.Code == event.CodeCheckFailed {
		report.Problems = append(report.Problems, refusal.Message)
		return nil
	}
	if err != nil {
		return err
	}
	if result.Base != s.bases()[0] && len(report.Problems) == 0 { // the base has the right bytes, and does not open
		report.Problems = result.Warnings
	}
	report.Restored = &result
	return nil
}

// note records damage, and returns any other error.
func (v *verifier) note(index uint64, err error) error {
	if !isDamage(err) {
		return err
	}
	v.problems = append(v.problems, problem{index, err.Error()})
	return nil
}

func (v *verifier) checkBases(ctx context.Context) error {
	for _, base := range slices.Backward(v.bases()) {
		if err := v.note(base.Index, unusable(base, v.checkBase(ctx, base))); err != nil {
			return err
		}
	}
	return nil
}

func (v *verifier) checkBase(ctx context.Context, base archive.File) error {
	return v.withCopy(ctx, base, func(content backup.SizedReaderAt) error {
		file, segments, err := v.openBase(base, content)
		if err != nil {
			return err
		}
		damage, err := file.Verify(ctx, nil)
		if len(damage) > 0 {
			return fmt.Errorf("%s: %w", base, damage[0].Err)
		}
		for i := 0; err == nil && i < len(file.Since); i++ {
			err = v.checkSegment(ctx, segments[file.Since[i].ID])
		}
		return err
	})
}

// checkNewSegments checks the segments that the next base will name.
func (v *verifier) checkNewSegments(ctx context.Context) error {
	bases := v.bases()
	for _, f := range slices.Concat(v.catalog.Segments, v.catalog.Broken) {
		if f.Kind != archive.Segment || len(bases) > 0 && f.Index < bases[0].Index {
			continue
		}
		if err := v.note(f.Index, v.checkSegment(ctx, f.Name)); err != nil {
			return err
		}
	}
	return nil
}

// checkSegment looks for a sound twin of a segment. It does so once, however many bases name the segment.
func (v *verifier) checkSegment(ctx context.Context, segment archive.Name) error {
	if err, ok := v.checked[segment]; ok {
		return err
	}
	err := errBroken(segment.String())
	for _, f := range v.twins(segment) {
		v.count(f)
		if _, err = io.Copy(io.Discard, archive.Checked(f.Name, v.reader(ctx, f))); !isDamage(err) {
			break
		}
	}
	v.checked[segment] = err
	return err
}

// withCopy gives a check a local copy of a file, since the check does not read in order.
func (v *verifier) withCopy(ctx context.Context, f archive.File, check func(backup.SizedReaderAt) error) error {
	if slices.Contains(v.catalog.Broken, f) {
		return errBroken(f.String())
	}
	local, err := os.CreateTemp(v.dir, "copy-")
	if err != nil {
		return err
	}
	defer os.Remove(local.Name())
	defer local.Close()
	if _, err := io.Copy(local, v.reader(ctx, f)); err != nil {
		return err
	}
	v.count(f)
	return check(io.NewSectionReader(local, 0, f.Size))
}

func (v *verifier) count(f archive.File) {
	v.files++
	v.cfg.Progress(int(f.Size))
}

// checkEntries reads the entries of each span, and notes the gaps between the spans.
func (v *verifier) checkEntries(ctx context.Context) error {
	spans := v.catalog.Spans()
	for i, span := range spans {
		for object := range fetchEntries(ctx, v.cfg.Store, v.catalog.Chain(span.From.Index)) {
			v.count(object.file)
			if err := v.note(object.file.Index-1, object.err); err != nil {
				return err
			}
		}
		if i < len(spans)-1 {
			text := fmt.Sprintf("after position %s, %v", describe(span.To), v.whyEnded(span.To.Index))
			v.problems = append(v.problems, problem{span.To.Index, text})
		}
	}
	return nil
}
