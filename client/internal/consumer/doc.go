// Package consumer receives a subscription's events, runs their handlers and reports the results.
//
// [Run] implements Client.Consume. member.go shows the life of a delivery. member.mu guards all deliveries.
package consumer
