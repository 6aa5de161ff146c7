// Package queues grants the permits of queues to runs and steps, and describes queues for people.
//
// The type Permits works inside the replicated state machine, and reaches runs only through the interface Runs. Package
// queuerows defines the stored rows.
//
// A permit lets a run or step start. The state machine grants it in the commit that asks for a permit or frees one
// (grant.go). Three things hold after every operation. No grant has exceeded a limit. All work in a queue belongs to
// runs that have not ended. If the limits let waiting work start, it has its permit, or a timer is due that will grant
// it.
package queues
