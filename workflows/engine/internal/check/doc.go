// Package check validates single fields of workflow operations, such as ids, notes, JSON and durations.
//
// It reads no state. Package runop combines these checks for whole operations.
package check
