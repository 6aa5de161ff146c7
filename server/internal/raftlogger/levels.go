package raftlogger

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"

	"github.com/edri-io/edri/consensus/transport"
)

// routineLines has the levels for the lines of raft 1.7.3 that any start, stop or replacement of a node can cause. Raft
// logs most of them as warnings or errors. If their cause lasts, the node itself warns that a member does not answer, that
// a log is stuck, or that the node is not ready.
var routineLines = map[string]slog.Level{
	// Raft repeats these lines several times a second while a member or the leader is missing.
	"failed to heartbeat to":                                    slog.LevelDebug,
	"failed to contact":                                         slog.LevelDebug,
	"failed to make requestVote RPC":                            slog.LevelDebug,
	"entering candidate state":                                  slog.LevelDebug,
	"Election timeout reached, restarting election":             slog.LevelDebug,
	"pre-vote campaign failed, waiting for election timeout":    slog.LevelDebug,
	"rejecting pre-vote request since we have a leader":         slog.LevelDebug,
	"rejecting pre-vote request since node is not a voter":      slog.LevelDebug,
	"rejecting pre-vote request since our last term is greater": slog.LevelDebug,

	"rejecting pre-vote request since our last index is greater":    slog.LevelDebug,
	"rejecting pre-vote request since node is not in configuration": slog.LevelDebug,

	// A connection has ended, usually because a node has stopped.
	"failed to appendEntries to":              slog.LevelInfo,
	"failed to pipeline appendEntries":        slog.LevelInfo,
	"failed to start pipeline replication to": slog.LevelInfo,
	"failed to decode incoming command":       slog.LevelInfo,
	"failed to flush response":                slog.LevelInfo,

	// The leader changes.
	"heartbeat timeout reached, starting election":              slog.LevelInfo,
	"new leader elected, stepping down":                         slog.LevelInfo,
	"peer has newer term, stopping replication":                 slog.LevelInfo,
	"duplicate requestVote from":                                slog.LevelInfo,
	"rejecting vote request since we have a leader":             slog.LevelInfo,
	"rejecting vote request since node is not a voter":          slog.LevelInfo,
	"rejecting vote request since node is not in configuration": slog.LevelInfo,
	"rejecting vote request since our last term is greater":     slog.LevelInfo,
	"rejecting vote request since our last index is greater":    slog.LevelInfo,

	// A follower catches up, and drops the entries that an earlier leader did not commit.
	"appendEntries rejected, sending older logs": slog.LevelInfo,
	"previous log term mis-match":                slog.LevelInfo,
	"clearing log suffix":                        slog.LevelInfo,
	"skipping application of old log":            slog.LevelInfo,

	// This node joins or leaves the cluster.
	"no known peers, aborting election":                   slog.LevelInfo,
	"not part of stable configuration, aborting election": slog.LevelInfo,

	"heartbeat timeout reached, not part of a stable configuration or a non-voter, not triggering a leader election": slog.LevelInfo,
}

// levelOf returns the level for one of Raft's lines. Raft retries its failures by itself, so its errors are at most
// warnings. Package consensus logs the problems that need a person as errors.
func (s *sink) levelOf(level hclog.Level, msg string, args []any) slog.Level {
	routine, known := routineLines[msg]
	switch {
	case level <= hclog.Debug && level != hclog.NoLevel, slices.ContainsFunc(args, isUnreachable):
		return slog.LevelDebug
	case known:
		return routine
	case level < hclog.Warn:
		return slog.LevelInfo
	case (msg == "failed to get log" || msg == "failed to get previous log") && strings.Contains(fmt.Sprint(args...), "log not found"):
		return slog.LevelInfo // a follower needs earlier entries or a snapshot
	case msg == "failed to contact quorum of nodes, stepping down" && s.stopping():
		return slog.LevelInfo // the whole cluster stops
	}
	return slog.LevelWarn
}

// isUnreachable reports whether a value of a log line is the error of a call to a follower that was down.
func isUnreachable(value any) bool {
	err, ok := value.(error)
	return ok && errors.Is(err, transport.ErrUnreachable)
}
