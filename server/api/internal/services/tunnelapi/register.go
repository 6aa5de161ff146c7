package tunnelapi

import "github.com/edri-io/edri/server/api/internal/rpc"

// Register adds this package's procedures to a table.
func Register(t *rpc.Table) {
	registerTunnels(t)
	registerConnect(t)
	registerOutput(t)
	registerWrite(t)
}
