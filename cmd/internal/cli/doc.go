// Package cli gives edri and edri-server the same answers to --version, to an unknown
// command and to an unknown flag. Its UsageError marks other mistakes on the command line,
// and AddTask groups the commands of a long help.
//
// It only suggests: a mistyped command never runs. Cobra's own suggestions are not used,
// because they cover neither flags nor aliases, and offer rm for every word of two letters.
package cli
