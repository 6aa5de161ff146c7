package main

// minThreads is the least GOMAXPROCS of a node. A goroutine that waits for a page of a mapped file
// keeps its thread. Apply and a flush often wait at the same time, and heartbeats must go on (ADR 8).
const minThreads = 3

// threadsFor returns the argument for runtime.GOMAXPROCS, given the variable of that name and Go's
// own choice. With 0, Go goes on following the limits of the process.
func threadsFor(chosen string, have int) int {
	if chosen != "" || have >= minThreads {
		return 0
	}
	return minThreads
}
