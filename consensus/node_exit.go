package consensus

import (
	"errors"

	"github.com/edri-io/edri/consensus/internal/files"
	"github.com/edri-io/edri/consensus/internal/health"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/consensus/raftlog"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/store"
)

// These are the process exit codes that the node passes to Config.Fatal.
const (
	ExitError       = 1
	ExitStorage     = 10
	ExitCorruption  = 11
	ExitUndecodable = 12
	ExitStall       = 13
	ExitRemoved     = 14 // the node was taken out of the cluster
	ExitClone       = 15 // another process runs as this node
)

// ErrRestart is wrapped by errors about corruption that the node repairs at its next start.
var ErrRestart = errors.New("the node repairs this when it is started again")

// ErrReplace means that a node has lost data that Raft relies on. It must rejoin the cluster as a new node, with a new
// id.
var ErrReplace = files.ErrReplace

// ErrDiverged means that this node's state differs from the majority's state. The node must not serve its data.
var ErrDiverged = health.ErrDiverged

// ExitCode returns the exit code for an error that stops a running node. Unknown errors count as storage failures.
func ExitCode(err error) int { return shared.ExitCode(err) }

// StartExitCode returns the exit code for an error that keeps a node from starting.
func StartExitCode(err error) int {
	switch {
	case errors.Is(err, core.ErrUndecodable):
		return ExitUndecodable
	case errors.Is(err, store.ErrCorrupt):
		return ExitCorruption
	case errors.Is(err, ErrRemoved):
		return ExitRemoved
	case errors.Is(err, ErrClone):
		return ExitClone
	case errors.Is(err, raftlog.ErrStalled):
		return ExitStall
	case store.IsStorageFailure(err) && !store.IsLimit(err):
		return ExitStorage
	}
	return ExitError
}
