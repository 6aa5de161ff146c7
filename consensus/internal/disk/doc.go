// Package disk measures the free space of the data directory's disk, and compares it with the reserve.
package disk
