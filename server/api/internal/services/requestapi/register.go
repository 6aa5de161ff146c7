package requestapi

import "github.com/edri-io/edri/server/api/internal/rpc"

// Register adds this package's procedures to a table.
func Register(t *rpc.Table) {
	registerCallStream(t)
	registerFiles(t)
	registerRequests(t)
}
