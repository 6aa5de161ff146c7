// Package queuerows has the rows of queues, keys and claims, and computes what their limits allow.
//
// It touches no transaction. Package queues reads and writes these rows.
package queuerows
