package offheap

import "unsafe"

// Make returns n zero values. T has no pointers: the collector would not follow them.
// It takes whole pages of memory, so it is for large slices.
func Make[T any](n int) []T {
	b := allocate(n * int(unsafe.Sizeof(*new(T))))
	if b == nil {
		return make([]T, n)
	}
	return unsafe.Slice((*T)(unsafe.Pointer(&b[0])), n)
}

// Map returns the bytes of a file, only to be read. The system loads them when they are used, so
// reading them faults if the disk fails or the file is cut.
func Map(path string) ([]byte, error) { return mapFile(path) }

// Free gives back the memory of a slice that Make or Map returned, which is given whole. To
// read or write it afterwards ends the process.
func Free[T any](s []T) {
	if len(s) > 0 {
		release(unsafe.Slice((*byte)(unsafe.Pointer(&s[0])), len(s)*int(unsafe.Sizeof(s[0]))))
	}
}
