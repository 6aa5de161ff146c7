// Package openruns shows that the runs which a release has left open reach their right end with today's node and SDKs.
//
// A replay of a recorded history checks only the past. The replay rules of a run also decide what its code does
// next, for example whether a failure cancels or terminates a child. So each run of runs.go has two halves:
//
//	the release   Record     starts the runs, acts on them, and saves a backup and their histories
//	today         Continue   restores the backup, acts again, and compares the ends
//
// The workers are the programs of the conformance suite (sdk/conformance/README.md), and the node is on virtual time.
// testdata/COMMIT has a backup for each language and each version of the rules. sdk/conformance/record writes them.
//
// # Invariants
//
//  1. A recording never changes, and neither does the end that runs.go expects of it.
//  2. Today's worker declares the defaults of 0.7, so only the run can tell it to follow rules 5.
//  3. The restored node begins at the time of the recording, so the result does not depend on today's date.
package openruns
