package owners

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/blobs"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
)

const (
	// stepPause is the least time between two steps of an erasure. A step that has only waited is followed by a pause of
	// idleFactor times its duration, because its search may be long.
	stepPause  = 250 * time.Millisecond
	idleFactor = 4
	// blockedPause is the least time between two tries of a blocked erasure.
	blockedPause = 2 * time.Second
	// maxRounds is how often an owner's data is deleted before the erasure reports that somebody keeps writing.
	maxRounds = 10
	// handlersFor is how long an erasure waits for handlers, before it reports that it is blocked. A handler that erases
	// the owner of its own event would otherwise wait for itself.
	handlersFor = time.Minute
	// shareFor is how long owners wait for an unfinished erasure of the disks, before they start the next one anyway.
	// They share that next one, since each makes all nodes rewrite files.
	shareFor = time.Hour
)

// Node is the part of the leading node that erases owners; see consensus.Node.
type Node interface {
	blobs.Node
	Now() int64
	Paused() error
	PurgeStream(ctx context.Context, stream string, before event.Revision) error
	Erase(ctx context.Context) (event.Position, error)
}

// Leader erases owners, on the leading node. All fields are required.
type Leader struct {
	Node Node
	// Erased returns the position of the last erasure of the disks that all members have finished.
	Erased func() (event.Position, error)
	// HandlesDeleted reports whether a handler may still commit the effects of a deleted event at or below a position.
	HandlesDeleted func(event.Position) (bool, error)
	// As returns a context in which commits name a principal, and the check of that principal's current rights.
	As func(ctx context.Context, principal string) (_ context.Context, needs func(...core.Right) error)
	// Blocked receives the erasures that need a person, after each step.
	Blocked func([]*Erasure)
	Logger  *slog.Logger
}

// progress is the leader's memory of an erasure. A new leader does without it.
type progress struct {
	revision uint64          // of the row after the last step; a request has changed any other
	next     time.Time       // the earliest time of the next step
	rounds   int             // how often the data was deleted
	deleted  event.Position  // the end of the journal after the last round
	heldUp   int64           // since when the erasure waits for handlers, or 0
	canceled map[uint64]bool // the numbers of runs
	waiting  int64           // since when the erasure waits for the disks, or 0
	erased   *erasedRuns     // outlasts a repeated request
}

func newProgress(erased *erasedRuns) *progress {
	return &progress{canceled: map[uint64]bool{}, erased: erased}
}

// Lead works on the open erasures until ctx ends.
func (l Leader) Lead(ctx context.Context) error {
	defer l.Blocked(nil)
	inherited, err := l.open()
	if err != nil {
		return err
	}
	known := map[string]*progress{}
	for _, e := range inherited {
		known[e.Owner] = newProgress(&erasedRuns{ids: map[uint64]string{}, isPartial: true})
	}
	for timing.Sleep(ctx, stepPause) == nil {
		open, err := l.open()
		if err != nil {
			return err
		}
		known = l.stepAll(ctx, open, known)
	}
	return nil
}

func (l Leader) open() ([]*Erasure, error) {
	v := l.Node.View()
	defer v.Close()
	return openErasures(v)
}

func (l Leader) stepAll(ctx context.Context, open []*Erasure, known map[string]*progress) map[string]*progress {
	kept := map[string]*progress{}
	var blocked []*Erasure
	for _, e := range open {
		p := known[e.Owner]
		switch {
		case p == nil:
			p = newProgress(&erasedRuns{ids: map[uint64]string{}})
		case p.revision != e.revision:
			p = newProgress(p.erased)
		}
		if !time.Now().Before(p.next) && l.Node.Paused() == nil {
			l.try(ctx, e, p)
		}
		p.revision = e.revision
		kept[e.Owner] = p
		if e.Blocked != "" {
			blocked = append(blocked, e)
		}
	}
	l.Blocked(blocked)
	return kept
}

// try takes a step, and records whether the erasure is blocked.
func (l Leader) try(ctx context.Context, e *Erasure, p *progress) {
	ctx, needs := l.As(ctx, e.StartedBy)
	began, rounds := time.Now(), p.rounds
	err := l.Node.Await(ctx, true, 0)
	if err == nil && e.Phase == PhaseDisks {
		err = l.eraseDisks(ctx, e, p)
	} else if err == nil {
		err = l.deleteData(ctx, e, p, needs)
	}
	if p.rounds == rounds {
		p.next = time.Now().Add(idleFactor * time.Since(began))
	}
	blocked := ""
	switch event.CodeOf(err) {
	case "":
	case event.CodeUnavailable, event.CodeNotLeader, event.CodeOutcomeUnknown, event.CodeOverloaded, event.CodeRevisionConflict, event.CodeCompacted:
		l.Logger.Debug("a step of an owner's erasure is repeated", "owner", e.Owner, "error", err)
		return
	default:
		blocked = err.Error()
		p.next = time.Now().Add(max(blockedPause, idleFactor*time.Since(began)))
	}
	if blocked == e.Blocked || ctx.Err() != nil {
		return
	}
	e.Blocked = blocked
	if err := e.save(ctx, l.Node); err != nil {
		l.Logger.Debug("the state of an owner's erasure was not saved", "owner", e.Owner, "error", err)
	}
}

// deleteData takes a step in the phases "runs" and "data".
func (l Leader) deleteData(ctx context.Context, e *Erasure, p *progress, needs func(...core.Right) error) error {
	if waits, err := l.waitsForHandlers(e, p); waits || err != nil {
		return err
	}
	v := l.Node.View()
	found, err := Find(v, &e.Scope)
	unfound := e.Unreached
	if err == nil && p.rounds == 0 && found.Counts.OpenRuns == 0 {
		unfound, err = e.Unfound(v, unfound)
	}
	v.Close()
	if err != nil {
		return err
	}
	if err := needs(found.Rights()...); err != nil {
		return err
	}
	d := deleter{l.Node, found, p.erased}
	// One round is needed even if nothing is found: responses may outlast the events that lead to them.
	if found.isEmpty() && p.rounds > 0 {
		if err := d.purgeLateOutput(ctx, e.Started, l.Node.Now()); err != nil {
			return err
		}
		v = l.Node.View() // an erasure of the disks counts only if it began after that purge
		e.Phase, e.Position, e.Blocked = PhaseDisks, v.Mark.Last, ""
		v.Close()
		return e.save(ctx, l.Node)
	}
	if err := e.checkOpenRuns(found); err != nil {
		return err
	}
	if err := l.record(ctx, e, found, unfound); err != nil {
		return err
	}
	if err := d.deleteSources(ctx); err != nil {
		return err
	}
	if found.Counts.OpenRuns > 0 {
		return d.endRuns(ctx, e, p.canceled)
	}
	if err := e.checkUnresolved(found); err != nil {
		return err
	}
	for _, step := range []func(context.Context) error{d.deleteBlobs, d.deleteRuns, d.deleteKeys, d.purgeStreams} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	v = l.Node.View()
	p.rounds, p.deleted = p.rounds+1, v.Mark.Last
	v.Close()
	if p.rounds > maxRounds {
		return event.Errorf(event.CodeCheckFailed, "owner %s keeps getting new data; stop the programs that write it", e.Owner)
	}
	return nil
}

// waitsForHandlers reports whether a handler still has a purged event. Call it before a search, so that the search finds
// the effects of the handlers that have ended. A purged event has no stream any more, so those of other owners count too.
func (l Leader) waitsForHandlers(e *Erasure, p *progress) (bool, error) {
	to := max(p.deleted, e.Position)
	if to == 0 {
		return false, nil
	}
	waits, err := l.HandlesDeleted(to)
	if !waits {
		p.heldUp = 0
		return false, err
	}
	now := l.Node.Now()
	p.heldUp = cmp.Or(p.heldUp, now)
	if now-p.heldUp < int64(handlersFor) {
		return true, nil
	}
	return true, event.Errorf(event.CodeCheckFailed, "a handler still works on a deleted event, and may write data of owner %s; wait for that handler, or stop it", e.Owner)
}

// record saves the phase, the counts and the unfound responses, before the data is deleted.
func (l Leader) record(ctx context.Context, e *Erasure, found *Found, unfound []Unreached) error {
	phase, counts := e.phaseFor(found), e.Counts.atLeast(found.Counts)
	if phase == e.Phase && counts == e.Counts && len(unfound) == len(e.Unreached) {
		return nil
	}
	e.Phase, e.Counts, e.Unreached = phase, counts, unfound
	return e.save(ctx, l.Node)
}

// eraseDisks takes a step in the phase "disks". Any erasure of the disks that began after e.Position will do.
func (l Leader) eraseDisks(ctx context.Context, e *Erasure, p *progress) error {
	finished, err := l.Erased()
	if err != nil {
		return err
	}
	now := l.Node.Now()
	if finished > e.Position {
		return l.conclude(ctx, e, p)
	}
	v := l.Node.View()
	latest, err := v.Erasure()
	v.Close()
	p.waiting = cmp.Or(p.waiting, now)
	if err != nil || latest.Position > e.Position || finished < latest.Position && now-p.waiting < int64(shareFor) {
		return err
	}
	_, err = l.Node.Erase(ctx)
	return err
}

// conclude searches once more. It writes the receipt, or returns to the phase "data" if the owner has new data.
func (l Leader) conclude(ctx context.Context, e *Erasure, p *progress) error {
	if waits, err := l.waitsForHandlers(e, p); waits || err != nil {
		return err
	}
	v, now := l.Node.View(), l.Node.Now()
	found, findErr := Find(v, &e.Scope)
	unreached, err := UnreachedPlaces(v, now, e.Unreached)
	v.Close()
	switch err := cmp.Or(findErr, err); {
	case err != nil:
		return err
	case found.isEmpty():
		return e.finish(ctx, l.Node, now, unreached)
	case p.rounds > maxRounds: // each return makes all nodes rewrite files
		return event.Errorf(event.CodeCheckFailed, "owner %s keeps getting new data; stop the programs that write it, and erase it again", e.Owner)
	}
	e.Phase, e.Position, e.Blocked, p.waiting = PhaseData, 0, "", 0
	return e.save(ctx, l.Node)
}
