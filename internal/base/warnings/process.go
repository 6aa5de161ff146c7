package warnings

import (
	"strings"
	"sync"
)

// Some warnings arise in functions that know no client or worker, such as managers.Emit. They go to the process's
// default logger, and the Silence of any client or worker in the process applies to them.

var process struct {
	mu       sync.Mutex
	reporter Reporter
}

// Process returns the reporter for warnings that belong to no client or worker.
func Process() Reporter {
	process.mu.Lock()
	defer process.mu.Unlock()
	return process.reporter
}

// SilenceInProcess adds a list of codes to the Silence of Process.
func SilenceInProcess(codes string) {
	process.mu.Lock()
	defer process.mu.Unlock()
	for code := range strings.SplitSeq(codes, ",") {
		if w := (Warning{Code: strings.TrimSpace(code)}); w.Code != "" && !process.reporter.Silences(w) {
			process.reporter.Silence += w.Code + ","
		}
	}
}
