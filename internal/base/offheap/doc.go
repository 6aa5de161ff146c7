// Package offheap gives memory that Go's collector does not count.
//
// The collector lets the heap grow to about twice what is in use, and keeps the rest for
// what comes. A large table that lives as long as the process would so cost its size a
// second time. What is made here comes from the operating system and goes back to it.
//
// Where the system has no such memory, or gives none, the memory is the heap's: that
// works alike and costs more. A limit set as GOMEMLIMIT does not know of memory made here.
package offheap
