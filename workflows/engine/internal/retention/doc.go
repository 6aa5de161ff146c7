// Package retention tells core which events runs still need, before retention, a purge or an erasure deletes them.
//
// It only reads a view. Package apply forgets ended runs (../apply/forget.go).
package retention
