// Package views reads subscriptions, dead letters and requests from a snapshot of the state.
//
// It also says which events a subscription selects (match.go), and builds the router's error responses. It works on
// every node, and needs nothing from the leader's memory.
package views
