package subscriptionapi

import "github.com/edri-io/edri/server/api/internal/rpc"

// Register adds this package's procedures to a table.
func Register(t *rpc.Table) {
	registerDeadLetters(t)
	registerDeliver(t)
	registerFetch(t)
	registerLosses(t)
	registerChange(t)
	registerGet(t)
	registerWait(t)
}
