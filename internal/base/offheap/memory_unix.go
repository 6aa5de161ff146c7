//go:build unix

package offheap

import (
	"os"
	"syscall"
)

// allocate returns zeroed pages, nil if there are none.
func allocate(bytes int) []byte {
	b, err := syscall.Mmap(-1, 0, bytes, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err != nil {
		return nil
	}
	return b
}

// release leaves memory of the heap to the collector: Munmap refuses what Mmap has not
// returned. It fails in no other case that matters.
func release(b []byte) { _ = syscall.Munmap(b) }

func mapFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || info.Size() == 0 {
		return nil, err
	}
	return syscall.Mmap(int(f.Fd()), 0, int(info.Size()), syscall.PROT_READ, syscall.MAP_SHARED)
}
