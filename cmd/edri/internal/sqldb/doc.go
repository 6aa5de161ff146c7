// Package sqldb runs SQL over a cluster's events, keys and runs, for 'edri sql'.
//
// SQLite runs in the caller's process. Its virtual tables (table.go) read through package client, so the
// caller's rights apply. No node links this package.
//
// Invariants:
//
//  1. A table passes conditions to the node only to read less. SQLite checks each condition again.
//  2. One call of [DB.Run] is one transaction. All its reads of events end at one position, :last.
//  3. A failed read fails the statement, and so do deleted events that the statement asks for (gaps.go).
//  4. A file records its progress in the transaction of its rows (file.go).
//  5. Time columns compare as times (times.go), and so do their copies (times_collate.go).
//     Neither ->> nor sum rounds its input in silence (extract.go, sum.go).
//  6. A statement that misreads values fails before Output.End (refusals.go). Package flow finds the origins of each
//     operand, the origins keep examples of their values (sources.go), and value_checks.go judges the examples.
//  7. A time without an offset shows the clock of one zone, in columns, comparisons and functions alike (zone.go).
//  8. The additions that speed up a join change no result (joins.go).
//  9. A path finds the same value as in SQLite, which decides all unusual cases (documents.go).
//  10. An excerpt stands for the data of an event only if nothing but ->> and json_extract can read it (excerpts.go).
package sqldb
