package workflowapi

import "github.com/edri-io/edri/server/api/internal/rpc"

// Register adds this package's procedures to a table.
func Register(t *rpc.Table) {
	registerQueues(t)
	registerWork(t)
	registerVersions(t)
	registerRuns(t)
	registerCompleteStep(t)
	registerFailures(t)
	registerList(t)
	registerRetry(t)
	registerWait(t)
	registerWaitStream(t)
}
