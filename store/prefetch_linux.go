package store

import (
	"syscall"
	"unsafe"
)

// requestPage starts to read a page of a mapped file unless it is in memory, and reports whether it did.
func requestPage(page []byte) bool { return !resident(page) && request(page) }

// request starts to read pages of a mapped file, and reports whether the system has accepted that.
func request(pages []byte) bool { return syscall.Madvise(pages, syscall.MADV_WILLNEED) == nil }

// resident reports whether the start of a mapped page is in memory. It is true if the system does not tell.
func resident(page []byte) bool {
	var state byte
	_, _, errno := syscall.Syscall(syscall.SYS_MINCORE, uintptr(unsafe.Pointer(&page[0])), 1, uintptr(unsafe.Pointer(&state)))
	return errno != 0 || state&1 != 0
}
