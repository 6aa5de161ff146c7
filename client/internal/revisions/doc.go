// Package revisions keeps a client from expecting revisions that it has read before a restore.
//
// A [Tracker] is safe for concurrent use, and makes no calls.
package revisions
