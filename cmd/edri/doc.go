// Command edri is the command line of an edri cluster: it appends, imports, reads
// and follows events, and tells how the cluster is.
//
// A command's file is named after it, as events_tail.go is. What commands share stands in app.go,
// connect.go, calls.go, output.go, format.go, progress.go and text.go. The work of imports and of
// certificates is done by packages under cmd/internal.
//
// Data goes to standard output, everything else to standard error. Exit codes are in exit.go.
package main
