package keeper

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"
)

// minJump is the smallest change of the clock that counts as a jump.
const minJump = int64(time.Minute)

// note holds the Keeper's progress and findings. It is saved in the replicated state for the next leader. Times are the
// cluster's time in nanoseconds since 1970. Files are identified by their IDs.
type note struct {
	Saved   int64  `json:"saved"`
	Round   round  `json:"round"`
	Checked int64  `json:"checked,omitempty"` // when the last periodic check ended
	Jumps   []jump `json:"jumps,omitempty"`   // forward jumps of the clock, oldest first
	// Doubt is the longest recent time between the last save of one leader and the first reading of the next. The clock may
	// have jumped by that much. Such times are not added up, or no object would expire while leaders change often.
	Doubt jump `json:"doubt,omitzero"`

	Bases      map[string]knownBase `json:"bases,omitempty"`      // base backups of this epoch that must exist
	Damaged    map[string]bool      `json:"damaged,omitempty"`    // files that failed their last check
	Unfinished []string             `json:"unfinished,omitempty"` // temporary files that the last check saw
	Foreign    string               `json:"foreign,omitempty"`    // an object written by a different history

	// Read maps each folder to the last object that has been verified. The objects after it are new.
	Read   map[string]string `json:"read,omitempty"`
	Reread reread            `json:"reread,omitzero"`

	Told    []uint32 `json:"told,omitempty"` // checksums of the faults that have raised an alarm
	Fault   string   `json:"fault,omitempty"`
	FaultAt int64    `json:"faultAt,omitempty"`
}

// round is the progress of the current or last pass that checks the archive and deletes old objects.
type round struct {
	Began int64         `json:"began"` // 0 if there is no base backup yet
	Keep  time.Duration `json:"keep"`
	Open  bool          `json:"open,omitempty"`
	// Refused is true if the pass has ended, but the object store refused to delete some old objects.
	Refused bool `json:"refused,omitempty"`
	// Epoch and After say where the check of the archive continues. Epoch is an index into State.epochs. The field
	// After names the last checked object.
	Epoch int    `json:"epoch,omitempty"`
	After string `json:"after,omitempty"`
	Proof proof  `json:"proof,omitzero"`
}

type knownBase struct {
	Index uint64 `json:"index"`
	Stamp int64  `json:"stamp"`
}

// jump is a gap in the time that the leaders observed: either the clock jumped forward, or the cluster was down.
type jump struct {
	To int64 `json:"to"`
	By int64 `json:"by"`
}

func decodeNote(encoded []byte) (note, error) {
	n := note{Bases: map[string]knownBase{}, Damaged: map[string]bool{}, Read: map[string]string{}}
	if len(encoded) == 0 {
		return n, nil
	}
	if err := json.Unmarshal(encoded, &n); err != nil {
		return n, fmt.Errorf("decode the archive's note: %w", err)
	}
	return n, nil
}

// save commits the Keeper's progress and findings, so that the next leader can continue. A successful commit also
// proves that the node leads, and that its state is current.
func (k *Keeper) save(ctx context.Context) error {
	k.note.Saved = k.Now()
	encoded, err := json.Marshal(&k.note)
	if err != nil {
		return err
	}
	k.saved = k.leader.Elapsed()
	return k.leader.SaveNote(ctx, encoded)
}

func (n *note) roundIsDue(state *State, now int64) bool {
	if n.Round.Open || n.Round.Began == 0 {
		return false
	}
	age := now - n.Round.Began
	return age >= int64(state.roundInterval()) || age < -minJump || state.Keep < n.Round.Keep
}

// readClock returns the cluster's time, and records any forward jump of that time.
//
// A new leader has no earlier reading to compare with. It uses the age of the saved progress (k.note) instead, because
// a running cluster saves its progress in each periodic check.
func (k *Keeper) readClock(ctx context.Context) (int64, error) {
	now, elapsed := k.Now(), int64(k.leader.Elapsed())
	skipped := now - elapsed - k.clockOffset
	if k.clockOffset == 0 {
		skipped = now - k.note.Saved
		if skipped <= int64(min(day, k.note.Round.Keep))+minJump {
			if skipped >= minJump {
				k.note.Doubt = jump{To: now, By: max(skipped, k.note.doubtAfter(k.note.cutoff(now, k.note.Round.Keep)))}
			}
			skipped = 0
		}
	}
	k.clockOffset = now - elapsed
	if skipped < minJump || k.note.Saved == 0 {
		return now, nil
	}
	k.note.Jumps = append(k.note.Jumps, jump{To: now, By: skipped})
	return now, k.save(ctx)
}

// cutoff returns the earliest time to which the archive must be able to restore. Time that the clock skipped in a
// forward jump does not count toward the retention period. cutoff also forgets the jumps that no longer matter.
func (n *note) cutoff(now int64, keep time.Duration) int64 {
	// Drop the jumps that were undone by setting the clock back.
	n.Jumps = slices.DeleteFunc(n.Jumps, func(j jump) bool { return j.To > now+minJump })
	cutoff := now - int64(keep)
	for i, j := range slices.Backward(n.Jumps) {
		if j.To <= cutoff {
			n.Jumps = n.Jumps[i+1:]
			break
		}
		cutoff -= j.By
	}
	return cutoff
}

// doubtAfter returns the length of a jump that the clock may have made unnoticed after the given time.
func (n *note) doubtAfter(since int64) int64 {
	if n.Doubt.To <= since {
		return 0
	}
	return n.Doubt.By
}
