// Package procgroup starts a process as the head of a process group, so that it can be ended
// together with its children.
//
// Linux kills such a process when the thread that started it ends. So the goroutine that starts it
// must stay locked to its thread until the process has exited.
package procgroup
