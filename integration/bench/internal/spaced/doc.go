// Package spaced measures the latency of calls that clients make at random times. In a closed loop, clients
// fall into step with the server's batches, which hides the time that a call waits for the batch before it.
package spaced
