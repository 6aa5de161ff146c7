// Package raftlogger passes the lines of the Raft library to the node's log, at the levels that an operator needs.
//
// Raft cannot tell a planned stop from a crash, and warns of every failed call. A rate limit would still warn of each
// restart, and a long delay would hide a crash. So these lines are no warnings, and the node logs the members' absences
// itself (consensus/internal/health/presence.go).
//
// Lines are recognized by their wording, so check the list when you upgrade Raft. An unknown line keeps its level.
package raftlogger
