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

// note is the knowledge that a leader hands on to the next. Times are the cluster's, in
// nanoseconds since 1970. Files are known by their IDs.
type note struct {
	Saved   int64  `json:"saved"`
	Round   round  `json:"round"`
	Checked int64  `json:"checked,omitempty"` // when the last round ended
	Jumps   []jump `json:"jumps,omitempty"`   // oldest first

	Bases      map[string]knownBase `json:"bases,omitempty"`      // of the own epoch; they must exist
	Damaged    map[string]bool      `json:"damaged,omitempty"`    // files that failed their last check
	Unfinished []string             `json:"unfinished,omitempty"` // temporary files at the last round
	Foreign    string               `json:"foreign,omitempty"`    // an object that this history did not make

	// Read has the last object of each folder that a round has read. The objects after it are new.
	Read   map[string]string `json:"read,omitempty"`
	Reread reread            `json:"reread,omitzero"`

	Told    []uint32 `json:"told,omitempty"` // checksums of the faults that have had their alarm
	Fault   string   `json:"fault,omitempty"`
	FaultAt int64    `json:"faultAt,omitempty"`
}

// round is the current or the last round.
type round struct {
	Began int64         `json:"began"` // 0: there is no base yet
	Keep  time.Duration `json:"keep"`
	Open  bool          `json:"open,omitempty"`
	// Refused is true if the round has ended, but the store has not deleted all old objects.
	Refused bool `json:"refused,omitempty"`
	// The objects are checked up to After, in the epoch with this number in State.epochs.
	Epoch int    `json:"epoch,omitempty"`
	After string `json:"after,omitempty"`
	Proof proof  `json:"proof,omitzero"`
}

type knownBase struct {
	Index uint64 `json:"index"`
	Stamp int64  `json:"stamp"`
}

// jump is a time that no leader has seen pass: the clock has skipped it, or the cluster was down.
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

// save commits the note. That also proves that the node leads, and that its state is current.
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

// readClock returns the cluster's time, and notes a jump ahead. A new leader has no monotonic
// clock to compare with. It knows only that a running cluster saves the note in each round.
func (k *Keeper) readClock(ctx context.Context) (int64, error) {
	now, elapsed := k.Now(), int64(k.leader.Elapsed())
	skipped := now - elapsed - k.clockOffset
	if k.clockOffset == 0 {
		skipped = now - k.note.Saved
		if skipped <= int64(min(day, k.note.Round.Keep))+minJump {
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

// cutoff returns the earliest time that a restore must reach. It forgets the jumps that no longer count.
func (n *note) cutoff(now int64, keep time.Duration) int64 {
	n.Jumps = slices.DeleteFunc(n.Jumps, func(j jump) bool { return j.To > now+minJump }) // the clock is back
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
