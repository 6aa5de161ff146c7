//go:build !linux

package main

// evict does nothing: starts are measured with files that are in memory.
func evict(string) error { return nil }

func preload(string) error { return nil }

func inMemory(string) bool { return false }
