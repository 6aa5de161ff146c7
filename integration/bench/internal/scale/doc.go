// Package scale has the cases of the benchmark's part scale, their data, and their clients in Go and plain HTTP.
//
// A client runs in a process of its own, so that the benchmark can measure its processor time and its memory. It gets
// a case, a name with which all its data begins, and a number of items. It prints how many items it has handled, and
// its processor time for them in nanoseconds. The Python and TypeScript programs do the same in their role scale.
package scale
