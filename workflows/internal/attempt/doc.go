// Package attempt runs the attempts of steps on a worker.
//
// An attempt waits for one of the worker's [Slots], calls the step's function, and reports one result to its run. The
// [Set] of a run starts and cancels attempts as the run's machine.Driver asks. That driver also decides about retries.
//
// The functions that take a step's context implement package workflows, whose comments say what they do.
package attempt
