// Package queues grants the permits of queues to runs and steps, and describes queues for people.
//
// The type Permits works inside the replicated state machine, and reaches runs only through the interface Runs. Package
// queuerows defines the stored rows.
//
// A permit lets a run or step start. The state machine grants it in the commit that asks for a permit or frees one
// (grant.go). Three things hold after every operation. No grant has exceeded a limit. All work in a queue belongs to
// runs that have not ended. If the limits let waiting work start, it has its permit, or a timer is due that will grant
// it.
//
// # Reasons
//
// Queues are rows, because a new leader would forget counters in memory. Keys take turns in rounds: a served key goes
// to the next round, and a new key joins this round until one new key has been served in it. So a new key does not wait
// behind a busy key, and a stream of new keys cannot starve the others.
//
// Permits have even gaps and no bursts. A token bucket would let twice the rate through in one span, and outside
// systems count spans. Timers are late, so the gaps have a margin of 1/32, and a rate allows 97% of its figure.
//
// A grant expires after a second, or the grants that pile up while no worker runs would all be used at once. A paused
// run is set aside, because it could take every permit and use none.
package queues
