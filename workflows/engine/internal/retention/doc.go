// Package retention tells core which events runs still need, before retention, a purge or an erasure deletes them.
//
// It only reads the state. Package apply deletes ended runs (../apply/forget.go).
package retention
