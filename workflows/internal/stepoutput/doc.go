// Package stepoutput stores the live output of a step in batches.
//
// A [Writer] belongs to one attempt, and is safe for concurrent use. Package runoutput has the format of its events.
package stepoutput
