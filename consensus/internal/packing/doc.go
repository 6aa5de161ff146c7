// Package packing compresses sealed journal segments, and erases purged events from the disk. One goroutine does both,
// at a limited rate.
package packing
