// Package lost describes events that a subscription or link will never get, and encodes the rows that record them.
//
// Package core finds these losses and stores the rows.
package lost
