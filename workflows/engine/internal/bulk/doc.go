// Package bulk keeps the progress of bulk repairs: their row and their three operations.
//
// A bulk repair retries or dismisses many failed runs. The leader does that work (workflows/engine/lead_bulk.go), and
// reports each batch as an Advance.
package bulk
