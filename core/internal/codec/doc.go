// Package codec decodes Raft entries, their commits and operations, and encodes the results.
//
// It reads and writes the messages of edri.v1 without generated code. Decoded values point into their input, so that
// applying a commit allocates little. It knows neither the state nor the state machines.
package codec
