// Package sending has the frame limit and the timer for goroutines that send on two-way streams.
package sending
