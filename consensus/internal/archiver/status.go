package archiver

import (
	"cmp"
	"math"
	"time"

	"github.com/edri-io/edri/internal/base/encryption"
	"github.com/edri-io/edri/internal/format/wire"
)

// Phase says whether a cluster writes to its archive.
type Phase string

// These are the values of Phase.
const (
	Off      Phase = "off"      // the node has no archive
	Waiting  Phase = "waiting"  // there is no base backup yet
	Writing  Phase = "writing"  // uploads are running or being retried
	Restored Phase = "restored" // the cluster only reads until a person resumes the archive
	Stopped  Phase = "stopped"  // another cluster has taken over
)

// Progress says how far the leader's uploads have come. It is sent as a protobuf message with the fields in this order.
type Progress struct {
	Index uint64 // Raft entries up to this index are uploaded or lost; 0 if unknown
	// Until is the cluster's time up to which all writes can be restored; 0: not known.
	Until   int64
	Current bool   // the cluster has had no writes after the time in the field Until
	Base    string // name of the last object of the newest base backup
	Stopped bool   // the leader has stopped writing to the archive; see Term.Stop

	Key encryption.KeyID // key of new objects; zero if they are not encrypted
	Gap bool             // entries after Base are lost, so a new base backup is needed
}

// Append appends the encoded Progress to dst.
func (p Progress) Append(dst []byte) []byte {
	dst = wire.AppendUint(dst, 1, p.Index)
	dst = wire.AppendUint(dst, 2, uint64(p.Until))
	dst = wire.AppendBool(dst, 3, p.Current)
	dst = wire.AppendBytes(dst, 4, p.Base)
	dst = wire.AppendBool(dst, 5, p.Stopped)
	if !p.Key.IsZero() {
		dst = wire.AppendBytes(dst, 6, p.Key[:])
	}
	return wire.AppendBool(dst, 7, p.Gap)
}

// DecodeProgress reads the result of Append.
func DecodeProgress(b []byte) (Progress, error) {
	var p Progress
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number == 1 && f.Varint:
			p.Index = f.Value
		case f.Number == 2 && f.Varint:
			p.Until = int64(f.Value)
		case f.Number == 3 && f.Varint:
			p.Current = f.Value != 0
		case f.Number == 4 && !f.Varint:
			p.Base = string(f.Bytes)
		case f.Number == 5 && f.Varint:
			p.Stopped = f.Value != 0
		case f.Number == 6 && !f.Varint:
			copy(p.Key[:], f.Bytes)
		case f.Number == 7 && f.Varint:
			p.Gap = f.Value != 0
		}
	}
	return p, f.Err()
}

// Status is what a node knows about the archive. On a follower it is about a second old.
type Status struct {
	Progress
	Phase   Phase
	Lag     time.Duration // age of the oldest write that cannot be restored yet
	Problem string        // on the leader: why uploads fail

	UploadedBytes, Failures, Gaps uint64 // counted by this node since it started
}

// Status returns the status without a call to the archive.
func (a *Archiver) Status() Status {
	s := Status{Phase: Writing, UploadedBytes: a.uploadedBytes.Load(), Failures: a.failures.Load(), Gaps: a.gaps.Load()}
	if t := a.term.Load(); t != nil {
		s.Problem = t.problem()
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	s.Progress = a.progress
	switch {
	case a.idle != "":
		s.Phase = a.idle
		return s
	case s.Stopped:
		s.Phase = Stopped
		s.Problem = "" // an earlier upload error no longer matters
	case s.Until == 0:
		s.Phase = Waiting
	}
	switch {
	case s.Until == 0:
		s.Lag = time.Since(a.began)
	case !s.Current:
		s.Lag = max(0, time.Duration(a.cfg.Now()-s.Until))
	}
	return s
}

// Progress returns the progress of the uploads to the archive. A follower returns the progress that the leader last
// reported.
func (a *Archiver) Progress() Progress {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.progress
}

// Follow stores the progress that the leader reported. A new leader may not know Index and Until yet, so zeros do not
// overwrite them.
func (a *Archiver) Follow(told Progress) {
	a.update(func(p *Progress) {
		if a.term.Load() != nil {
			return
		}
		told.Index = cmp.Or(told.Index, p.Index)
		told.Until = cmp.Or(told.Until, p.Until)
		*p = told
	})
}

// Released returns the index up to which the archive no longer needs the node's Raft log.
func (a *Archiver) Released() uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.idle == Restored || a.progress.Stopped { // below the floor, the archive of old data may still lack entries
		return math.MaxUint64
	}
	return a.progress.Index
}

func (a *Archiver) update(change func(*Progress)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	change(&a.progress)
}
