// Package defaults names the versions of the defaults that a program can declare, and lists their differences.
//
// The defaults of 0.7 apply only to programs that declare them. Later corrections apply to all programs, and
// CHANGELOG.md lists them. Only SDKs and the gateway read a declaration.
// They turn it into options, and no state machine sees it.
//
// A released version never gains a difference. No environment variable sets the version, so that a program behaves
// the same on every machine.
package defaults
