// Package integration tests edri from outside: real processes on the loopback
// interface, killed, stopped and damaged while others read and write.
//
// The folder tests has a package for each subject, and harness has their shared helpers.
// The short campaigns run in make test-all; EDRI_SOAK=1 (make soak) makes them long.
// cluster starts and disturbs the processes, ledger remembers the acknowledged events and
// checks the histories against them; demo and bench are the programs behind make demo and
// make bench.
package integration
