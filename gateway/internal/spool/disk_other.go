//go:build !linux && !darwin

package spool

// diskSpace cannot measure here, so only the quota limits the spool.
func diskSpace(string) (free, total int64, err error) { return 0, 0, nil }
