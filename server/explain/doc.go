// Package explain says in words how runs, subscriptions, schedules and the cluster stand, and what helps.
// The command line and the console both use it, so that they never disagree.
//
// Texts are plain. They hold users' data as it is, unless a function says otherwise. The caller escapes them
// for its medium, as Printable does for a terminal.
//
// The package uses only the public client, with the rights of its caller.
package explain
