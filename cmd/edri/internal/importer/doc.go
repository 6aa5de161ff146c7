// Package importer stores the events of a file or a pipe in a cluster, each event once. It is
// the work behind 'edri events import'.
//
// The input is decompressed and converted to UTF-8 (text.go), then cut into lines or JSON values
// (line_reader.go, json_values.go). One goroutine parses these into batches (lines.go). The goroutine that
// calls Run commits several batches at once (sender.go) and collects the bad lines (rejected.go).
// Rows of Parquet (parquet.go) and of tables (table.go) become lines of JSON first. A table is CSV, or
// has plain JSON records (records.go). Its rows without ids get their ids from the producer name
// (table_names.go). A table is read whole before the first commit, and is compared with the stored events' types
// (compare_stored.go) and rows (repeated_import.go). If it can mean two things, nothing is stored.
//
// Two things keep an event from being stored twice. Each commit saves its last line under a
// producer name (producer.go), so an import continues after any failure (failed_batch.go). And events
// that are older than the deduplication window are looked up in the history first (duplicates.go, known_events.go).
// A repeated import finds the refused lines among those that it skips in the history too (conflicts.go).
// An import stays in one epoch: after a restore it fails, and names the lost lines (restored_cluster.go).
package importer
