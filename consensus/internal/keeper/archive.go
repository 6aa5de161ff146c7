package keeper

import (
	"context"
	"fmt"
	"iter"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/format/archive"
)

const (
	// pageTimeout limits the time to list a folder with few objects.
	pageTimeout = time.Minute
	// reportPatience is how long Report waits for the first response from the archive's object store.
	reportPatience = 5 * time.Second
)

// Archive is a node's access to the archive. Any goroutine may call its methods.
type Archive struct {
	Store objects.Store
	Keys  *encryption.Keys // the keys with which Store decrypts; may be nil
	State func() (State, error)
	Now   func() int64 // the cluster's time
	// Budget is how many bytes a day may be read to verify objects that passed an earlier check. Default:
	// defaultBudget.
	Budget int64

	// manifests caches the journal segments that each base backup refers to. It maps archive.ID to []segmentName.
	manifests    sync.Map
	summaries    sync.Map // maps an event.Epoch to the cached *listing of its older entries
	deletions    atomic.Uint64
	surveyWanted atomic.Bool // the Keeper must list the whole archive in its next step; see Doubt
}

// Report describes the archive. Times are nanoseconds since 1970.
type Report struct {
	Ranges         []Range
	Objects, Bytes uint64
	Checked        int64    // when the last round of checks ended; 0 if none has
	ErasedUntil    int64    // estimated time when erased events leave the archive; 0 if it has none
	Faults         []string // descriptions of lost or corrupt data; at most maxReportedFaults
	Warnings       []string
	// After the retention period was shortened, the old period PreviousKeep still applies until UndoUntil.
	PreviousKeep time.Duration
	UndoUntil    int64
}

// Range is a period within one epoch. The archive can restore the cluster to any point of that period.
type Range struct {
	Epoch string
	archive.Span
}

const versionsWarning = "the bucket has versioning, so it keeps deleted objects and erased events until a lifecycle rule " +
	"expires noncurrent versions; edri found no such rule, or lacks the permission s3:GetLifecycleConfiguration"

// maxReportedFaults keeps a report readable.
const maxReportedFaults = 20

// Report returns the status of the archive. For a full report, it lists the base backups, the journal segments and the
// newest Raft entries. For a brief report, it skips these listings. The caller passes the last entry that the archive
// must have (uploaded).
func (a *Archive) Report(ctx context.Context, uploaded archive.Point, brief bool) (Report, error) {
	deletions := a.deletions.Load()
	r, err := a.report(ctx, uploaded, brief)
	// A base backup that the Keeper deleted during the listing looks lost, so list again.
	if len(r.Faults) > 0 && a.deletions.Load() != deletions {
		return a.report(ctx, uploaded, brief)
	}
	return r, err
}

func (a *Archive) report(ctx context.Context, uploaded archive.Point, brief bool) (Report, error) {
	state, err := a.State()
	if err != nil {
		return Report{}, err
	}
	n, err := decodeNote(state.Note)
	if err != nil {
		return Report{}, err
	}
	r := Report{Checked: n.Checked}
	inForce, until, err := state.KeepInForce(a.Now())
	if until != 0 {
		r.PreviousKeep, r.UndoUntil = inForce, until
	}
	if err != nil || brief {
		return r, err
	}
	limited, cancel := context.WithTimeout(ctx, reportPatience)
	defer cancel()
	if _, err := a.marks(limited, state.Epoch); err != nil {
		return r, fmt.Errorf("list the archive: %w", err)
	}
	if objects.KeepsVersions(limited, a.Store) {
		r.Warnings = append(r.Warnings, versionsWarning)
	}
	if warning := a.OtherClustersWarning(limited); warning != "" {
		r.Warnings = append(r.Warnings, warning)
	}
	s, err := a.survey(ctx, state, &n, uploaded, false)
	if err != nil {
		return r, err
	}
	r.Objects, r.Bytes = s.objects, s.bytes
	r.Faults = s.faults[:min(len(s.faults), maxReportedFaults)]
	r.ErasedUntil = s.erasedUntil(&n, a.Now())
	if r.ErasedUntil != 0 {
		r.ErasedUntil = max(r.ErasedUntil, r.UndoUntil)
	}
	for _, e := range s.epochs {
		for _, span := range e.sound.Spans() {
			r.Ranges = append(r.Ranges, Range{e.sound.Epoch.String(), span})
		}
	}
	if n.firstNewFault(s.faults) != "" {
		a.Doubt()
	}
	return r, nil
}

// Doubt makes the next call of Keeper.Step list the whole archive, to look for lost objects.
func (a *Archive) Doubt() { a.surveyWanted.Store(true) }

// erasedUntil estimates when erased events will be gone from the archive. That is when the last object that predates
// the latest erasure is deleted.
func (s *survey) erasedUntil(n *note, now int64) int64 {
	erasure, own := s.state.Erasure, s.own()
	remains := len(own.sound.Entries) > 0 && own.sound.Entries[0].First <= erasure.Index
	for _, e := range s.epochs {
		for _, base := range e.bases {
			remains = remains || base.Erasure < erasure.Position
		}
	}
	if !remains {
		return 0
	}
	clean := now // the time of the first base backup without the erased events
	for _, base := range own.sound.Bases {
		if base.Erasure >= erasure.Position {
			clean = base.Stamp
			break
		}
	}
	return max(now, now+clean-n.cutoff(now, s.state.Keep)+int64(s.state.roundInterval()))
}

// list yields the objects of a folder whose names sort after the given name. It stops once it has yielded an error.
func (a *Archive) list(ctx context.Context, folder, after string) iter.Seq2[objects.Object, error] {
	return func(yield func(objects.Object, error) bool) {
		pager := objects.Pager{Store: a.Store, Folder: folder, After: after}
		for {
			page, err := pager.Next(ctx)
			if err != nil {
				yield(objects.Object{}, err)
			}
			if len(page) == 0 {
				return
			}
			for _, object := range page {
				if !yield(object, nil) {
					return
				}
			}
		}
	}
}

// listFew lists a folder that has few objects.
func (a *Archive) listFew(ctx context.Context, folder string) ([]objects.Object, error) {
	ctx, cancel := context.WithTimeout(ctx, pageTimeout)
	defer cancel()
	return a.Store.List(ctx, folder)
}
