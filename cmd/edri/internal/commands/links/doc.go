// Package links implements `edri links`, which sets up and inspects cross-cluster replication.
package links
