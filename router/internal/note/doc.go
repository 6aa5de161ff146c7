// Package note has the notifications by which apply tells the leader's dispatcher what has changed. Apply emits them
// with core.Tx.Note. They are never stored.
package note
