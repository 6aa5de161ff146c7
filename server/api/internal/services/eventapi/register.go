package eventapi

import "github.com/edri-io/edri/server/api/internal/rpc"

// Register adds this package's procedures to a table.
func Register(t *rpc.Table) {
	registerCommit(t)
	registerCommitMany(t)
	registerCommitStream(t)
	registerGet(t)
	registerProducers(t)
	registerRead(t)
	registerTypes(t)
}
