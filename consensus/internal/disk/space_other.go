//go:build !linux && !darwin

package disk

// SpaceOf cannot measure disks on this platform. It reports the space as unknown, which never blocks writes.
func SpaceOf(string) (free, total uint64, err error) { return 0, 0, nil }
