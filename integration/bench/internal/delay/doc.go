// Package delay measures the time from a write to its reader, in the same way for edri and its peers.
package delay
