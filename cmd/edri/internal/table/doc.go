// Package table turns the rows of a CSV file, or plain JSON records, into events for edri events import.
//
// A column's type depends on all of its cells, so the file is read twice. Scan finds the encoding
// (encoding.go, codepages.go), the separator and the header (layout.go, csv.go), and each column's type
// (column.go, decide.go). Table.Rows then makes the events (rows.go). Both hold one row at a time.
//
// A JSON record (json.go) is a row whose cells are the values that the options name. The record itself is the
// event's data. Its fields' types (fields.go) serve only previews, warnings and the comparison with stored
// events (stored.go).
//
// Scan fails if the file can be read in two ways with different values, before any event exists.
// Its error names the flag that decides. A mistake in one row spoils only that row.
//
// All work is linear in the size of the text: none is done for each column of the header in each row, unless
// checkSize has bounded it.
//
// Digests and Row.Key identify the rows of earlier imports, so their bytes never change.
package table
