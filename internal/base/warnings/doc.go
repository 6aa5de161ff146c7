// Package warnings has the catalogue of all warnings to programmers, and the function with which Go code logs one.
//
// The catalogue is the folder catalogue, with one file for each subject. An entry has these fields:
//
//	code     the warning's name, which programs use to silence it, and which never changes
//	in       where it is used: any of go, python, typescript, host, cli and gateway. The host is the Go code that
//	         runs workflows and handlers for all three languages
//	meaning  what has happened, for the reference
//	remedy   what to do about it, for the reference
//
// A warning is about code that may be right. A mistake that is certain is a plain error instead. No replay depends on
// a warning.
//
// make reference writes codes.go, the tables of the Python and TypeScript SDKs, and docs/reference/warnings.md from
// the catalogue.
//
// Reports about operation, such as a lost connection or a failed attempt, are plain log lines and have no code.
package warnings
