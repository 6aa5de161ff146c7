// Package codec decodes commits and their operations, and encodes their results.
//
// It reads and writes the messages of edri.v1 without generated code. Decoded values point into their input, so that
// applying a commit allocates little. It knows neither the state nor the state machines.
package codec
