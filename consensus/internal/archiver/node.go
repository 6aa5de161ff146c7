package archiver

import (
	"context"
	"errors"
	"io"
	"os"

	"github.com/edri-io/edri/consensus/backup"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/archive"
)

// ErrEntryGone means that all nodes have deleted the requested entry from their Raft logs.
var ErrEntryGone = errors.New("no member has the entry")

// Node has the functions of the node that an Archiver needs. Any goroutine may call them.
type Node struct {
	ID        string
	State     func() *core.State
	View      func() *core.View
	Now       func() int64  // the cluster's time, in nanoseconds since 1970
	LeadsIn   func() uint64 // the Raft term in which the node leads; 0 if it does not lead
	HasLeader func() bool   // whether the node knows a leader, which may be the node itself
	Committed func() uint64 // Raft's commit index
	// Propose proposes a commit and waits until the node has applied it. It fails unless the node leads in the given
	// Raft term.
	Propose func(ctx context.Context, term uint64, build func(waiter uint64) []byte) error

	// Entries returns one or more consecutive Raft entries from the start of the index range [first, last]. The node
	// must have applied the whole range.
	Entries func(ctx context.Context, first, last uint64) ([]archive.Entry, error)
	// BytesAfter estimates the size of the entries after an index in the node's own log.
	BytesAfter func(index uint64) int64
	// Stage copies the files of a backup to a temporary directory, and checks them. It omits the journal segments whose
	// digests are keys of the map.
	Stage func(ctx context.Context, have map[[32]byte]backup.Ancestor) (Staged, error)
	// Spool returns a temporary file that vanishes when it is closed.
	Spool func() (*os.File, error)
	// Alarm raises an alarm, or clears it if the text is empty.
	Alarm func(subject, text string)
}

// Staged is a backup whose files wait in a temporary directory for their upload.
type Staged struct {
	Index    uint64
	Position event.Position
	Stamp    int64
	Write    func(w io.Writer) error
	Remove   func()
}
