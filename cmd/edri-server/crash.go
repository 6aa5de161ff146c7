package main

import (
	"os"
	"runtime/debug"
	"syscall"
)

// abortOnCrash makes a crash end the process with SIGABRT. Go's runtime would exit with 2, which
// here means a wrong setting, so a service manager would not restart the node.
//
// A core file would contain keys and events. There is none, unless GOTRACEBACK asks for it.
func abortOnCrash() {
	if os.Getenv("GOTRACEBACK") == "crash" {
		return
	}
	var core syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_CORE, &core); err == nil {
		core.Cur = 0
		_ = syscall.Setrlimit(syscall.RLIMIT_CORE, &core) // any process may lower its limit
	}
	debug.SetTraceback("crash")
}
