// Package kv implements `edri kv`, which reads, writes and watches keys and manages buckets.
package kv
