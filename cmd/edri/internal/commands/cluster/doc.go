// Package cluster implements `edri cluster`, which shows the status of the nodes and changes the membership.
package cluster
