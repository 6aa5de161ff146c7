//go:build !unix

package live

import "syscall"

// canWriteNow is false where a goroutine serves each client.
const canWriteNow = false

func writeNow(syscall.RawConn, []byte) (int, error) { return 0, syscall.EINVAL }

func hungUp(syscall.RawConn) bool { return true }
