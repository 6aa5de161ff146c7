// Package queues grants the permits of queues to runs and steps, and describes queues for people.
//
// Permits runs in apply, and reaches other runs only through the interface Runs. Package queuerows has the rows.
//
// Apply decides which run or step gets a permit (grant.go), in the commit that asks for it or frees it.
// After every operation, no grant has exceeded a limit, each claim belongs to a run that is under way, and a
// waiter that may have a free permit has it or a timer is due.
package queues
