// Package members stores the cluster's nodes and the membership change in progress.
//
// It only keeps the records. Package consensus makes the changes in Raft's configuration. Apply works on Tables, and
// views use a Reader.
package members
