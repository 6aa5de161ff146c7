// Package heads keeps the revision and the position of each stream's last event, in the table "streams".
//
// Apply works on a Cache, and views use a Reader.
package heads
