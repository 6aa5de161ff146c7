//go:build unix && !linux

package procgroup

import "syscall"

// Attributes puts a process at the head of a group of its own. That its parent was
// killed it sees by the end of its input.
func Attributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
