// Command edri is the command line of an edri cluster: it appends, imports, reads
// and follows events, and tells how the cluster is.
//
// This package only assembles the commands (root.go) and turns their errors into exit codes (exit.go). Each
// group of commands is a package under internal/commands, in which a file is named after its command: `edri
// events tail` is in internal/commands/events/tail.go. No group imports another. They share internal/app and
// the packages beside it.
//
// The tests that run whole commands are here, so that they share one test binary.
package main
