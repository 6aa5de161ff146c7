// Package server puts a node together: the replicated core of package consensus, the services of package api, and
// the two ports on which they listen. It is the only package that knows all of them.
//
// # Folders
//
//	config               the settings, and the workers and links of the node's file
//	api                  the handlers of the API
//	console              the web pages for operators
//	host                 runs Python and TypeScript workers
//	machines             the set of state machines
//	backups              takes, verifies, inspects and restores backups and archives
//	login                checks the tokens of an OpenID issuer
//	explain, linkfields  words and fields that the console and the command line share
//	virtual              the clock of a test server
//	servertest           nodes for tests
//	internal/metrics     the series of /metrics
//	internal/targets     the members of subscriptions that push or start runs
//	internal/lockouts    alarms about refused workers
//	internal/raftlogger  passes Raft's lines to the node's log
//
// # Start and stop
//
//	New ── opens ports, then the node (data directory, journal, raft)
//	 │
//	Run ── serves until ctx ends ──▶ not ready ──▶ leadership handed over, node
//	                                 closed ──▶ streams ended, ports closed
//
// A node that cannot trust its storage any more ends the process at once with the exit code of its
// reason (10 to 13, see package consensus). Any further work would put data at risk.
package server
