// Package effectid computes the effect ids of deliveries. Apply stores their keys and formats (keys.go). The leader and
// other readers compute the ids from a view (compute.go, retries.go).
package effectid
