package quickstart

import (
	"os"
	"runtime"
	"runtime/debug"
)

// firstPercent lets the heap grow to 16 MiB, four times Go's default.
const firstPercent = 400

func init() {
	if os.Getenv("GOGC") != "" {
		return
	}
	usual := debug.SetGCPercent(firstPercent)
	// The object has a pointer, so it is allocated by itself, and the first collection finds it.
	runtime.AddCleanup(new(*byte), func(percent int) { debug.SetGCPercent(percent) }, usual)
}
