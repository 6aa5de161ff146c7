// Package machines has the one list of a node's state machines, and connects them. BlobName connects blobs with runs
// and subscriptions outside apply.
//
// The server, the cluster in memory of workflowstest and the golden tests of core all begin
// here. The purity test (internal/project/pure_test.go) checks the package of each machine in the list.
//
// Unlike the other internal packages, this one stands above core and the state machines. A package
// may import it only if its row in internal/project/deps_test.go names it.
package machines
