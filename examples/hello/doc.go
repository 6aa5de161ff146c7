// Hello is a worker of one small workflow, and starts its runs: a whole program, with its test, as
// docs/go/workflows.md shows it.
//
//	hello       # a worker, for the cluster that the environment names: see client.FromEnv
//	hello all   # starts a run, and prints "hello, all"
package main
