//go:build !unix

package offheap

import "os"

func allocate(int) []byte { return nil }

func release([]byte) {}

func mapFile(path string) ([]byte, error) { return os.ReadFile(path) }
