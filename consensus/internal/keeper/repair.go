package keeper

import (
	"context"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/edri-io/edri/internal/format/archive"
)

// maxKnownBases limits how many base backups the Keeper remembers in order to detect their loss. The list must fit in
// one commit. The oldest backups are remembered, because their loss leaves no gap that would reveal it.
const maxKnownBases = 500

// surveyAndRepair lists the archive, records new faults for the alarm, and makes the leader upload lost objects again.
func (k *Keeper) surveyAndRepair(ctx context.Context, full bool) error {
	k.latest = nil
	uploaded, base := k.leader.Uploaded()
	state, err := k.stateInForce()
	if err != nil {
		return err
	}
	s, err := k.survey(ctx, state, &k.note, uploaded, full)
	if err != nil {
		return err
	}
	if err := k.checkOrigin(ctx, s.own().newest); err != nil {
		return err
	}
	if err := k.dropRows(ctx, s); err != nil {
		return err
	}
	if k.note.recordSurvey(s, k.Now()) {
		if err := k.save(ctx); err != nil {
			return err
		}
	}
	// Do not ask for a base backup twice. The leader uploads the first base backup without being asked.
	asked := k.baseNeeded && k.seenBase == base || base == archive.ID{}
	k.baseNeeded, k.seenBase = s.own().needsBase(), base
	if k.baseNeeded && !asked {
		k.leader.WantBase()
	}
	if err := k.refill(ctx, s.own()); err != nil {
		return err
	}
	k.latest, k.surveyed = s, k.leader.Elapsed()
	return nil
}

// dropRows deletes outdated records of archived journal segments from the state. A record is outdated if retention has
// deleted the segment, or if the archive has lost its copy. The leader then uploads each existing segment that has no
// record.
func (k *Keeper) dropRows(ctx context.Context, s *survey) error {
	for _, row := range s.state.Rows {
		name, _ := archive.ParseName(row.Object)
		ended := row.Last < s.state.First
		if !ended && s.segments[name.ID] {
			continue
		}
		// A missing object of another epoch is no fault: a restored cluster may use a different archive.
		if !ended && name.Epoch == s.state.Epoch {
			s.fault(lostSegment, name)
		}
		if err := k.leader.DropRow(ctx, row.First); err != nil {
			return err
		}
	}
	return nil
}

// needsBase reports whether a new base backup is needed. That is so if the newest backup cannot be restored, or if Raft
// entries after it are missing.
func (e *epochSurvey) needsBase() bool {
	spans := e.sound.Spans()
	if len(spans) == 0 || spans[len(spans)-1].To.Index < e.end.Index {
		return true
	}
	sound := e.sound.Bases[len(e.sound.Bases)-1]
	return slices.ContainsFunc(e.bases, func(base archive.File) bool { return base.Index > sound.Index })
}

// hole is a range of Raft entries that the archive has lost.
type hole struct {
	after archive.Point
	last  uint64
}

// refill uploads lost entries again, newest first. It stops at the first range that no node has any more.
func (k *Keeper) refill(ctx context.Context, e *epochSurvey) error {
	for _, h := range slices.Backward(e.holes()) {
		if had, err := k.leader.Refill(ctx, h.after, h.last); !had || err != nil {
			return err
		}
		// The names of the new objects sort between old names, so that part must be listed and checked again.
		k.summaries.Delete(e.sound.Epoch)
		entries := folder(e.sound.Epoch, archive.Entries)
		k.note.Read[entries] = min(k.note.Read[entries], fmt.Sprintf("%s/%020d", entries, h.after.Index+1))
	}
	return nil
}

// holes returns the ranges of Raft entries that the archive has lost after its first restorable base backup.
//
// It splits the ranges at each base backup. Otherwise entries with erased events could be uploaded in the same object
// as newer entries, which the archive keeps longer.
func (e *epochSurvey) holes() []hole {
	if len(e.sound.Bases) == 0 {
		return nil
	}
	var holes []hole
	at := e.sound.Bases[0].Point()
	lostUpTo := func(last uint64) {
		for _, base := range e.sound.Bases {
			if at.Index < base.Index && base.Index < last {
				holes = append(holes, hole{at, base.Index})
				at = base.Point()
			}
		}
		if at.Index < last {
			holes = append(holes, hole{at, last})
		}
	}
	for _, run := range e.sound.Entries {
		if run.Index > at.Index {
			lostUpTo(run.First - 1)
			at = run.Point()
		}
	}
	lostUpTo(e.end.Index)
	return holes
}

// recordSurvey copies the findings from a listing of the archive into n. It reports whether n must be committed now, so
// that the next leader knows these findings.
func (n *note) recordSurvey(s *survey, now int64) (urgent bool) {
	n.Damaged = s.damaged
	for _, base := range s.own().bases {
		if len(n.Bases) < maxKnownBases {
			n.Bases[base.ID.String()] = knownBase{base.Index, base.Stamp}
		}
	}
	if n.Round.Began == 0 && len(n.Bases) > 0 {
		n.Round = round{Began: now, Keep: s.state.Keep}
		urgent = true
	}
	if fault := n.firstNewFault(s.faults); fault != "" {
		n.Fault, n.FaultAt = fault, now
		urgent = true
	}
	n.Told = nil
	for _, fault := range s.faults {
		n.Told = append(n.Told, crc32.ChecksumIEEE([]byte(fault)))
	}
	return urgent
}

// firstNewFault returns the first fault that has not raised an alarm yet, or "" if there is no such fault.
func (n *note) firstNewFault(faults []string) string {
	for _, fault := range faults {
		if !slices.Contains(n.Told, crc32.ChecksumIEEE([]byte(fault))) {
			return fault
		}
	}
	return ""
}

// alarm returns the text of the alarm about lost data, or "" if no alarm is needed.
//
// The alarm lasts for a day even if the leader has repaired the loss, because an operator must find the cause. It lasts
// longer while the archive still needs a new base backup.
func (k *Keeper) alarm(now int64) string {
	recent := max(now-k.note.FaultAt, k.note.FaultAt-now) < int64(day)
	if k.note.Fault == "" || !recent && !k.baseNeeded {
		return ""
	}
	return fmt.Sprintf("the archive has lost data, as found at %s: %s; 'edri archive status' shows the times that can be restored",
		formatStamp(k.note.FaultAt), k.note.Fault)
}
