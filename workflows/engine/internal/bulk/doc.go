// Package bulk keeps the progress of bulk repairs: their row and their three operations.
//
// The leader repairs the runs (workflows/engine/lead_bulk.go), and reports each batch as an Advance.
package bulk
