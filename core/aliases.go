package core

import (
	"github.com/edri-io/edri/core/internal/archived"
	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/heads"
	"github.com/edri-io/edri/core/internal/lost"
	"github.com/edri-io/edri/core/internal/members"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/core/internal/sessions"
	"github.com/edri-io/edri/event"
)

// This file has the names that callers need from the inner packages, where they are documented in full.

// Raft entries, commits and their results; see package codec.
type (
	Entry       = codec.Entry       // a decoded entry of the Raft log
	EntryHeader = codec.EntryHeader // what the leader writes into each entry, such as the time
	Outcome     = codec.Outcome     // the result of one commit of a Raft entry
	Refusal     = codec.Refusal     // an event that does not fit its event type
	Checked     = codec.Checked     // what commits are checked against
	Editions    = codec.Editions    // the version number of each Checked
)

// Commits are checked against the callers' permissions (Rights) and against the event types (Types).
const (
	Rights = codec.Rights
	Types  = codec.Types
)

// ErrUndecodable says that this node cannot decode a committed Raft entry, and must stop.
var ErrUndecodable = codec.ErrUndecodable

// The records of the state.
type (
	Meta            = rows.Meta            // the last applied Raft entry, and the state's counters
	Checkpoint      = rows.Checkpoint      // a hash of the state that nodes compare
	StreamHead      = heads.StreamHead     // a stream and its last event
	IdleSession     = sessions.IdleSession // a client session that the leader wants to expire
	Producer        = sessions.Producer    // a named client session
	Member          = members.Member       // a node of the cluster
	Change          = members.Change       // a membership change in progress
	ChangeKind      = members.ChangeKind
	Archive         = archived.Archive // the replicated state of the archive
	ArchivedSegment = archived.Segment // a journal file in the archive
)

// The kinds of membership change.
const (
	ChangeJoin    = members.ChangeJoin
	ChangeRemove  = members.ChangeRemove
	ChangeReplace = members.ChangeReplace
)

// The limits on ordinary client sessions and on producers.
const (
	MaxSessions  = sessions.MaxSessions
	MaxProducers = sessions.MaxProducers
)

// Events that a reader has lost; see package lost.
type (
	Ranges       = lost.Ranges   // a set of positions
	Lost         = lost.Lost     // the number and the positions of lost events
	RecordedLoss = lost.Recorded // a loss that stays until somebody dismisses it
	Cause        = lost.Cause    // why the events were lost
)

// The values of Cause.
const (
	ByPurge     = lost.ByPurge
	ByRule      = lost.ByRule
	ByRetention = lost.ByRetention
	ByFilter    = lost.ByFilter
	ByGap       = lost.ByGap
)

// ParseLost is the inverse of Lost.Append.
func ParseLost(b []byte) (Lost, error) { return lost.Parse(b) }

// DecodeResultError returns the error of an encoded edri.v1.CommitResult, or nil if the commit took effect.
func DecodeResultError(result []byte) (*event.Error, error) { return codec.DecodeResultError(result) }

// Refuse records why an encoded event has failed validation, and returns that record. It takes the index of the event's
// operation within the commit (op).
func Refuse(op int, encoded []byte, why *event.Error) Refusal { return codec.Refuse(op, encoded, why) }

// EncodeEntry returns the entry that holds the commits, in their order.
func EncodeEntry(h EntryHeader, commits [][]byte) []byte { return codec.EncodeEntry(h, commits) }

// DecodeEntry decodes an entry of the Raft log, whose commits point into b. Errors wrap ErrUndecodable.
func DecodeEntry(b []byte) (Entry, error) { return codec.DecodeEntry(b) }

// AppendCommit appends a sealed commit and its length to dst.
func AppendCommit(dst, commit []byte) []byte { return codec.AppendCommit(dst, commit) }

// CutCommit is the inverse of AppendCommit. The boolean result is false if b does not begin with a whole commit.
func CutCommit(b []byte) (commit, rest []byte, ok bool) { return codec.CutCommit(b) }
