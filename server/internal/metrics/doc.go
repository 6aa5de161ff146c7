// Package metrics has the series that a node serves at /metrics, with one file for each subject.
//
// Most collectors read their figures at each scrape. A series with the name of a subscription, queue or link goes only
// to callers who may read that object (registry.go).
package metrics
