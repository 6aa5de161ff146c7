//go:build !unix

package procgroup

import (
	"os"
	"syscall"
)

// Attributes returns none: this system has no process groups.
func Attributes() *syscall.SysProcAttr { return nil }

// Signal kills the process itself.
func Signal(p *os.Process, _ syscall.Signal) { _ = p.Kill() }
