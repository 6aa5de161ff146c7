// Package table turns the rows of a CSV file, or plain JSON records, into events for edri events import.
//
// A column's type depends on all of its cells, so the file is read twice. Scan finds the separator and the header
// (layout.go, csv.go, header.go), and counts each column's cells by their types (column.go). Table.Decide gives each
// column its type (column_types.go), with regard to the stored events (compare_stored.go). Table.Rows then makes the events (rows.go).
// Scan and Rows hold one row at a time.
//
// A JSON record (json.go) is a row whose cells are the values that the options name. The record itself is the
// event's data. Its fields' types (fields.go) serve only previews, warnings and the comparison with stored events.
//
// The package never guesses. Decide returns a doubt for each part of the file that can be read in two ways, before any
// event exists. Each doubt names the flag that decides. A mistake in one row spoils only that row.
//
// All work is linear in the size of the text: none is done for each column of the header in each row, unless
// checkSize has bounded it.
//
// Digests and Row.Key identify the rows of earlier imports, so their bytes never change. Marks (row_hashes.go) find
// a row among the stored events if these hashes differ, and Copies (corrected_copies.go) finds a file in which every row differs.
//
// A row without an id gets a hash of all cells of its file, and its own number. With a hash of the row alone, two equal
// sales would be one event. With a hash of the rows so far, two files that begin alike would share events. With the
// file's name, a renamed file would be stored twice.
package table
