// Package clusterapi has the handlers for the services Cluster, Admin, Archive, Deletions and Failover, and the health checks.
package clusterapi
