// Package deliveries applies the operations on subscriptions, their pending events and their dead letters. It does not
// know which member has an event, because only the leader knows that.
//
// router/internal/machine/table.go lists the operations, and the doc of package router has their invariants.
package deliveries
