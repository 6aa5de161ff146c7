// Package app gives every command its standard streams, the global flags and a client of the cluster.
//
// A command wraps its function in [App.Action], calls the cluster with [App.WithClient], and writes its result
// with [App.WriteDone] or [WriteList]. Data goes to standard output, and everything else to standard error. A
// command returns its error and never exits: package main chooses the exit code.
package app
