//go:build unix

package procgroup

import (
	"os"
	"syscall"
)

// Signal sends a signal to all processes of the group that p heads. That none is
// left is fine.
func Signal(p *os.Process, s syscall.Signal) { _ = syscall.Kill(-p.Pid, s) }
