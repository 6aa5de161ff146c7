// Package archived stores which epoch owns the cluster's archive, and which journal files are in it.
//
// It only keeps the records. Package consensus writes the archive.
package archived
