// Package raftlogger passes the lines of the Raft library to the node's log, at the levels that an operator needs.
package raftlogger
