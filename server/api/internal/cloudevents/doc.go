// Package cloudevents serves the plain HTTP routes under /v1/events.
// It takes CloudEvents, and sends them as a batch, as lines of JSON or as server-sent events.
package cloudevents
