// Package line is a bad network for tests: a TCP proxy on the loopback interface that cuts,
// delays, slows and drops.
//
// A connection never gets a hole. Once it has lost bytes in one direction, it stays silent in that
// direction, and passes on no end either. So both sides see what they would see if a router on the
// way had forgotten them.
//
// A Line may be used by several goroutines. It owns its connections until Close.
package line
