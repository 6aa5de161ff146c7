// Package cehttp reads and writes events in the binary mode of the CloudEvents HTTP binding, version 1.0.2.
//
// The API reads such events. Pushes write them, and read them from answers.
package cehttp

// Media types of the structured and the batched mode.
const (
	MediaEvent = "application/cloudevents+json"
	MediaBatch = "application/cloudevents-batch+json"
)
