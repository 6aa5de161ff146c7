//go:build !linux && !darwin

package oslimit

// AddressSpace returns how many bytes the process may map.
func AddressSpace() int64 { return unlimited }

func fileLimit() int64 { return unlimited }
