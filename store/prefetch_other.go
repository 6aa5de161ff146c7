//go:build !linux

package store

// requestPage does nothing here, so a file is never cold.
func requestPage([]byte) bool { return false }

// request does nothing here, so a scan reads one page at a time.
func request([]byte) bool { return false }
