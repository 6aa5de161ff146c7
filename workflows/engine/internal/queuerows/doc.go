// Package queuerows has the rows of queues, keys and claims, and computes what their limits allow.
//
// A key groups the work in a queue, and a claim is the request of a run or step to start. This package touches no
// transaction. Package queues reads and writes the rows.
package queuerows
