// Package machine is the router's replicated state machine, which every node executes.
//
// It has the table of operations (table.go), their permissions (rights.go), the answers to retention (retention*.go),
// and the methods that other state machines call. Packages deliveries and requests apply the operations.
package machine
