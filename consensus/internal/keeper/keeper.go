package keeper

import (
	"context"
	"errors"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/format/archive"
)

const (
	day            = 24 * time.Hour
	surveyInterval = time.Hour
)

// State is the part of the replicated state that concerns the archive.
type State struct {
	core.Archive
	Epoch event.Epoch
	// Index is the index of the last committed entry. Another node may apply and upload that entry before this node
	// does.
	Index   uint64
	Term    uint64         // term of the last applied entry
	First   event.Position // retention has deleted the events before this position
	Erasure core.Erasure
	Rows    []core.ArchivedSegment
	Note    []byte
	Undo    []byte // the previous retention period; see KeepInForce
}

// epochs returns the epochs whose objects this cluster checks and deletes. Its own epoch comes last.
func (s *State) epochs() []event.Epoch {
	epochs := append([]event.Epoch(nil), s.Earlier...)
	if s.Owner != s.Epoch && !s.Owner.IsZero() {
		epochs = append(epochs, s.Owner)
	}
	return append(epochs, s.Epoch)
}

// roundInterval returns the time between two periodic checks of the archive: a day, or the retention period if that is
// shorter.
func (s *State) roundInterval() time.Duration { return min(day, s.Keep) }

// Leader has the functions of the leading node that a Keeper needs. All fields are required.
type Leader struct {
	// SaveNote commits the Keeper's progress as State.Note. DropRow deletes the record of an archived journal segment
	// from State.Rows. Both fail if the node no longer leads.
	SaveNote func(ctx context.Context, note []byte) error
	DropRow  func(ctx context.Context, first event.Position) error
	// Uploaded returns the last uploaded Raft entry, and the id of the newest base backup.
	Uploaded func() (archive.Point, archive.ID)
	// Refill uploads a range of Raft entries again. It reports false if no node has these entries any more.
	Refill   func(ctx context.Context, after archive.Point, last uint64) (bool, error)
	WantBase func()
	// Alarm raises the alarm about lost objects, or clears it if the text is empty.
	Alarm func(text string)
	// Elapsed reads a monotonic clock.
	Elapsed func() time.Duration
	// GuardInterval is the time between two checks for another cluster that writes to the archive.
	GuardInterval time.Duration
}

// Keeper checks and deletes the archive's objects during one leader's term. Call Guard and Step from one goroutine.
type Keeper struct {
	*Archive
	leader Leader
	note   note

	latest     *survey    // the last listing of the archive; if nil, the next Step lists it
	seenBase   archive.ID // the newest base backup when the last listing began
	baseNeeded bool       // the last listing found that a new base backup is needed

	pager *objects.Pager   // lists the objects to check; if nil, listing resumes at note.Round.After
	page  []objects.Object // listed, and not checked yet

	recorded time.Duration // the retention period that is known to be recorded in the archive

	// These fields hold the times of the last call of Guard, the last listing of the archive, and the last save of the
	// progress. The times come from Leader.Elapsed.
	guarded, surveyed, saved time.Duration
	clockOffset              int64 // the cluster's time minus Leader.Elapsed; 0 before the first reading

	refusal               error         // last error from deleting old objects; see Refusal
	firstRefused, retryAt time.Duration // when deletions first failed, and when to retry (Leader.Elapsed)
}

// New returns a Keeper that continues from the progress that the previous leader saved.
func New(a *Archive, leader Leader) (*Keeper, error) {
	state, err := a.State()
	if err != nil {
		return nil, err
	}
	a.summaries.Clear() // other leaders may have changed the archive
	n, err := decodeNote(state.Note)
	return &Keeper{Archive: a, leader: leader, note: n}, err
}

// Step lists, verifies and deletes the archive's objects, as far as these tasks are due. Call it about once a second.
// After a *RivalError, the cluster must not write to the archive. Other errors may be temporary.
func (k *Keeper) Step(ctx context.Context) error {
	now, err := k.readClock(ctx)
	if err != nil {
		return err
	}
	defer func() { k.leader.Alarm(k.alarm(now)) }()
	if k.since(k.guarded) >= k.leader.GuardInterval {
		if err := k.Guard(ctx); err != nil {
			return err
		}
	}
	state, err := k.stateInForce()
	if err != nil {
		return err
	}
	// Continue even if recordKeep fails: a full archive must still be checked, and its old objects deleted.
	return errors.Join(k.recordKeep(ctx, &state), k.runDueTasks(ctx, &state, now))
}

// runDueTasks lists, checks and deletes objects, if these tasks are due.
func (k *Keeper) runDueTasks(ctx context.Context, state *State, now int64) error {
	if k.note.roundIsDue(state, now) {
		k.note.Round = round{Began: now, Keep: state.Keep, Open: true}
		k.note.Reread.grant(k.Budget, state)
		k.latest = nil
	}
	if full := k.surveyWanted.Swap(false) || k.latest == nil; full || k.surveyIsDue() {
		if err := k.surveyAndRepair(ctx, full); err != nil {
			return err
		}
	}
	retry := k.note.Round.Refused && k.leader.Elapsed() >= k.retryAt
	if !k.note.Round.Open && !retry {
		return nil
	}
	return k.continueRound(ctx)
}

func (k *Keeper) surveyIsDue() bool {
	_, base := k.leader.Uploaded()
	return k.since(k.surveyed) >= surveyInterval || k.baseNeeded && base != k.seenBase
}

func (k *Keeper) continueRound(ctx context.Context) error {
	done, err := k.checkSome(ctx)
	if err != nil || !done {
		return err
	}
	p, err := k.verifiedPlan(ctx)
	if err != nil || p == nil {
		return err
	}
	before := k.deletions.Load()
	if err := k.deleteOld(ctx, p); err != nil {
		return err
	}
	if k.deletions.Load() != before {
		k.Doubt() // list the archive again, because the cached listings still count the deleted objects
	}
	k.noteRefusal(p.refusal)
	if k.note.Round.Open {
		k.note.Round.Open = false
		k.note.Checked = k.Now()
		k.note.Unfinished = k.latest.unfinished
	}
	return k.save(ctx)
}

func (k *Keeper) since(then time.Duration) time.Duration { return k.leader.Elapsed() - then }
