// Package effectid computes the effect ids of deliveries. Apply stores their keys and formats (keys.go). The leader and
// other readers compute the ids from a view (compute.go, retries.go).
//
// An id is a hash of the cluster's id, the subscription's key and the event. Generations and positions would not do,
// because they repeat at other sites and after a restore, and receivers would drop new work. The format is replicated,
// because one event must have the same id under two leaders.
//
// All requests of one call share an effect id, but their responses may differ. So the ids of a handler's events have
// two hashes: of the single request, and of the call. Later effect ids leave out the first hash, the correlation id and
// the causation id.
package effectid
