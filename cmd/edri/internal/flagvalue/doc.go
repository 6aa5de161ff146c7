// Package flagvalue parses the flags and arguments that several groups of commands share.
//
// A wrong value is a usage error that names the flag.
package flagvalue
