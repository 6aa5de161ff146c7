// Package output formats lists, tables, events and progress for terminals and for programs.
//
// Stored text comes from other people. [EscapeOnTerminal] keeps its control characters away from a terminal.
package output
