//go:build !linux

package store

// requestPage does nothing here, so a file is never cold.
func requestPage([]byte) bool { return false }
