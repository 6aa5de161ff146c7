package keyapi

import "github.com/edri-io/edri/server/api/internal/rpc"

// Register adds this package's procedures to a table.
func Register(t *rpc.Table) {
	registerBuckets(t)
	registerGetMany(t)
	registerKeys(t)
	registerWatch(t)
}
