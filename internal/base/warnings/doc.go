// Package warnings has the catalogue of all warnings to programmers, and the function with which Go code logs one.
//
// The catalogue is the folder catalogue, with one file for each subject. An entry has these fields:
//
//	code     the warning's name, which programs use to silence it, and which never changes
//	in       where it is used: any of go, python, typescript, host, cli and gateway. The host is the Go code that
//	         runs workflows and handlers for all three languages
//	error    for a mistake: the version of the defaults from which it is an error
//	meaning  what has happened, for the reference
//	remedy   what to do about it, for the reference
//	text     the message, if several languages would otherwise repeat it
//
// A mistake is certain, and is seen before anything is stored. Every other warning is advice, and is never an error.
// No replay depends on a warning.
//
// make reference writes codes.go, the tables of the Python and TypeScript SDKs, and docs/reference/warnings.md from
// the catalogue.
//
// Reports about operation, such as a lost connection or a failed attempt, are plain log lines and have no code.
package warnings
