// Package dedup finds duplicates among the recent events (the deduplication window).
//
// The table "fingerprints" has the hashes of these events (stored.go). An index in memory leads from an event's id to
// its position (window.go). Package core decides what an append does with the event that was found.
package dedup
