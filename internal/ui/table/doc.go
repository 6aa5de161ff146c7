// Package table turns the rows of a CSV file into events, for edri events import.
//
// A column's type depends on all of its cells, so the file is read twice. Scan finds the encoding
// (encoding.go), the separator and the header (layout.go), and each column's type (column.go).
// Table.Rows then makes the events (rows.go). Both hold one row at a time.
//
// Scan fails if the file can be read in two ways with different values, before any event exists.
// Its error names the flag that decides. A mistake in one row spoils only that row.
//
// Digests and Row.Key identify the rows of earlier imports, so their bytes never change.
package table
