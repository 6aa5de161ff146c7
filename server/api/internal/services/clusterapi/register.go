package clusterapi

import "github.com/edri-io/edri/server/api/internal/rpc"

// Register adds this package's procedures to a table.
func Register(t *rpc.Table) {
	registerArchive(t)
	registerBackup(t)
	registerDeletions(t)
	registerFailover(t)
	registerMembers(t)
	registerRetention(t)
	registerStatus(t)
}
