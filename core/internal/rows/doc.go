// Package rows gives the parts of core access to their tables, and hashes what they write.
//
// A part gets a Table for each table that it owns, and so can reach no other rows. The package also has the row that
// records the last applied Raft entry (Meta).
package rows
