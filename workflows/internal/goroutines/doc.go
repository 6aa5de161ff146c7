// Package goroutines lowers the cost of a worker's short-lived goroutines.
//
// It reuses them, and grows their stacks early. Workflows and steps do not run in a [Pool], so their recorded stack
// traces do not name this package.
package goroutines
