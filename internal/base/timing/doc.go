// Package timing has the waits of loops: a sleep that a context ends, and pauses that grow between tries.
package timing
